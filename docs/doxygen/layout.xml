<doxygenlayout version="1.0">
  <navindex>
    <tab type="user" url="../index.html" title="Manual"/>
    <tab type="mainpage" title="Main headers"/>
    <tab type="namespacelist" title="Namespaces"/>
    <tab type="concepts" title="Concepts"/>
    <tab type="classlist" title="Classes"/>
    <tab type="filelist" title="All headers"/>
  </navindex>
</doxygenlayout>

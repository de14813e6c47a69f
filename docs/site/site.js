// The search engine reads a leading dash as "exclude this word", so a search for --data_dir would find nothing.
document.querySelector(".md-search__input").addEventListener("input", ({ target }) => {
  const query = target.value.replace(/(^|\s)--/g, "$1");
  if (query !== target.value) target.value = query;
});

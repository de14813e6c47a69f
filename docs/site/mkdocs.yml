# build.py adds the folders and the navigation.
site_name: Daybook
strict: true
use_directory_urls: false
validation:
  nav: {omitted_files: ignore}
  links: {anchors: warn, unrecognized_links: warn}

theme:
  name: material
  font: false # the theme's fonts would come from the internet
  palette:
    - {media: "(prefers-color-scheme: light)", scheme: default}
    - {media: "(prefers-color-scheme: dark)", scheme: slate}
  features: [content.code.copy, navigation.footer, navigation.tabs, search.highlight]
extra_css: [assets/site.css]

# Without local copies, the theme loads mermaid and iframe-worker from the internet.
extra_javascript: [assets/mermaid.js, assets/site.js]
extra:
  polyfills: [assets/iframe-worker.js]

plugins:
  - search: {separator: '[\s\-:,.()/<>=]+'}
  - offline # search works without a web server

markdown_extensions:
  - toc:
      permalink: true
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}}
  - pymdownx.escapeall
  - pymdownx.highlight
  - pymdownx.superfences:
      custom_fences:
        - name: mermaid
          class: mermaid
          format: !!python/name:pymdownx.superfences.fence_code_format

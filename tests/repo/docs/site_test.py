#!/usr/bin/env python3
"""Tests how documents become the pages of the site. It needs neither MkDocs nor Doxygen."""

import pathlib
import tempfile
import unittest

from docs.site.content import Api, Content, navigation, with_wide_lists

API = Api("""<tagfile>
  <compound kind="file"><name>app.h</name><path>app/</path><filename>app_8h.html</filename></compound>
  <compound kind="class"><name>App</name><filename>classApp.html</filename>
    <member><name>Main</name><anchorfile>classApp.html</anchorfile><anchor>a1</anchor></member></compound>
</tagfile>""")


def pages_of(document: str) -> dict[str, str]:
    with tempfile.TemporaryDirectory() as folder:
        root = pathlib.Path(folder).resolve()
        for path, text in {"docs/a.md": document, "app/app.h": "", "app/app.cc": "int a;"}.items():
            (root / path).parent.mkdir(exist_ok=True)
            (root / path).write_text(text, "utf-8")
        return {str(path): data.decode() for path, data in Content(root, API).pages([root / "docs/a.md"])}


class SiteTest(unittest.TestCase):
    def test_a_public_header_links_to_the_api_reference(self) -> None:
        self.assertEqual(pages_of("[`App`](../app/app.h)"), {"docs/a.md": "[`App`](../api/app_8h.html)\n"})

    def test_a_linked_source_or_folder_gets_a_page(self) -> None:
        pages = pages_of("[a](../app/app.cc) [b](../app)")
        self.assertEqual(pages["docs/a.md"], "[a](../app/app.cc.source.md) [b](../app.source.md)\n")
        self.assertIn("cpp\nint a;", pages["app/app.cc.source.md"])
        self.assertIn("(api/app_8h.html)", pages["app.source.md"])

    def test_code_anchors_and_urls_are_unchanged(self) -> None:
        text = "`[a](../app)` [b](a.md#c) [d](https://example.com/e)\n```\n- [a](../app)\n  b\n```\n"
        self.assertEqual(pages_of(text), {"docs/a.md": text})

    def test_a_paragraph_stays_in_its_list_item(self) -> None:
        self.assertEqual(with_wide_lists("1. a\n\n   b\n2. c\n"), "1. a\n\n    b\n\n2. c\n")

    def test_the_api_index_has_members(self) -> None:
        self.assertIn("[`Main`](api/classApp.html#a1)", API.index())

    def test_the_navigation_follows_the_index(self) -> None:
        self.assertEqual(navigation("# T\n## A\n[a](a.md) [b](a.md#b)\n## B\n[c](../C.md)\n"),
                         {"A": ["docs/a.md"], "B": ["C.md"]})


if __name__ == "__main__":
    unittest.main()

// Builds and updates elements. Strings only ever become text nodes or attribute values, never markup.

const SVG_TAGS = new Set(["svg", "g", "path", "line", "rect", "text", "title", "marker", "svg-a"]);
const $ = (selector) => document.querySelector(selector);
const isPresent = (value) => value !== undefined && value !== null && value !== false && value !== "";

// h("p.muted", {title: "Hint"}, "Text", child, [more]). The attributes are optional.
function h(selector, ...children) {
  const [tag, ...classes] = selector.split(".").filter(isPresent);
  const element = SVG_TAGS.has(tag) ? document.createElementNS("http://www.w3.org/2000/svg", tag.replace("svg-", ""))
                                    : document.createElement(tag);
  element.classList.add(...classes);
  const attributes = children[0]?.constructor === Object ? children.shift() : {};
  for (const [name, value] of Object.entries(attributes)) {
    if (isPresent(value)) element.setAttribute(name, value);
  }
  element.append(...children.flat(Infinity).filter(isPresent));
  return element;
}

// Gives `old` the children of `fresh`. It keeps unchanged nodes, and with them focus, selections and typed text.
function patch(old, fresh) {
  const wanted = [...fresh.childNodes];
  wanted.forEach((node, index) => {
    const present = old.childNodes[index];
    if (!present) return old.append(node);
    // A focused button must not turn into the action of another row.
    const isSame = present.nodeName === node.nodeName && present.dataset?.target === node.dataset?.target;
    if (!isSame) return present.replaceWith(node);
    if (present.isEqualNode(node)) return;
    if (node.nodeType === Node.TEXT_NODE) return present.replaceWith(node);
    for (const name of present.getAttributeNames()) {
      if (name !== "open" && !node.hasAttribute(name)) present.removeAttribute(name);
    }
    for (const {name, value} of node.attributes) present.setAttribute(name, value);
    patch(present, node);
  });
  while (old.childNodes.length > wanted.length) old.lastChild.remove();
}

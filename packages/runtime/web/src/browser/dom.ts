/** What an element can contain. Lists are flattened, and null is left out. */
export type Child = Node | string | number | null | readonly Child[];

type Listener = (event: Event) => void;
type Attributes = Readonly<Record<string, string | number | boolean | null | Listener>>;

const SVG = 'http://www.w3.org/2000/svg';
const LISTENERS = ['onclick', 'onchange', 'oninput', 'onsubmit'] as const;

/** Creates an HTML element. False and null attributes are omitted, and functions become event listeners. */
export function h(tag: string, attributes: Attributes = {}, ...children: readonly Child[]): HTMLElement {
  return fill(document.createElement(tag), attributes, children);
}

/** Creates an SVG element, like `h`. */
export function g(tag: string, attributes: Attributes = {}, ...children: readonly Child[]): SVGElement {
  return fill(document.createElementNS(SVG, tag), attributes, children);
}

function fill<E extends Element>(element: E, attributes: Attributes, children: readonly Child[]): E {
  for (const [name, value] of Object.entries(attributes)) {
    if (typeof value === 'function') Object.assign(element, { [name]: value });
    else if (value !== null && value !== false) element.setAttribute(name, value === true ? '' : String(value));
  }
  element.append(...children.flatMap(nodesOf));
  return element;
}

function nodesOf(child: Child): readonly (Node | string)[] {
  if (child === null) return [];
  if (child instanceof Node || typeof child === 'string') return [child];
  return typeof child === 'number' ? [String(child)] : child.flatMap(nodesOf);
}

/**
 * Patches `old` to match `wanted`, reusing elements where possible. Focus, scroll position and typed input then survive
 * each refresh, and screen readers announce only what changed.
 */
export function morph(old: Element, wanted: Element): void {
  for (const name of old.getAttributeNames()) if (!wanted.hasAttribute(name)) old.removeAttribute(name);
  for (const { name, value } of wanted.attributes) if (old.getAttribute(name) !== value) old.setAttribute(name, value);
  for (const name of LISTENERS) Object.assign(old, { [name]: (wanted as HTMLElement)[name] });
  const [before, after] = [[...old.childNodes], [...wanted.childNodes]];
  for (const [i, next] of after.entries()) {
    const present = before[i];
    if (present === undefined) old.append(next);
    else if (present instanceof Element && next instanceof Element && alike(present, next)) morph(present, next);
    else if (present.nodeType !== next.nodeType || present instanceof Element) present.replaceWith(next);
    else if (present.nodeValue !== next.nodeValue) present.nodeValue = next.nodeValue;
  }
  for (const surplus of before.slice(after.length)) surplus.remove();
}

const alike = (a: Element, b: Element): boolean => a.tagName === b.tagName && a.id === b.id;

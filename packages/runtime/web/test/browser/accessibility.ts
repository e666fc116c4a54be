/**
 * Returns the page's accessibility problems: WCAG 2.2 AA contrast and names, and horizontal overflow. It is sent to the
 * browser as text, so it must be self-contained.
 */
export function complaintsOf(): string[] {
  type Box = { readonly tagName: string; readonly textContent: string | null };
  const found: string[] = [];
  const all = (selector: string) => [...document.querySelectorAll(selector)];
  const name = ({ tagName, textContent }: Box): string =>
    `${tagName.toLowerCase()} "${textContent?.trim().slice(0, 40)}"`;
  const unless = (fine: boolean, complaint: string): void => {
    if (!fine) found.push(complaint);
  };

  unless(document.documentElement.scrollWidth <= innerWidth, 'the page is wider than the window');
  unless(all('h1').length === 1, 'there is not one h1');
  unless(all('main').length === 1 && all('nav[aria-label]').length === 1, 'landmarks are missing');
  unless(document.documentElement.lang !== '', 'the language is not declared');
  for (const image of all('[role=img]')) unless(image.hasAttribute('aria-label'), `${name(image)} has no name`);
  for (const field of all('input, select')) unless(field.closest('label') !== null, `${name(field)} has no label`);
  for (const table of all('table')) unless(table.querySelector('caption') !== null, `${name(table)} has no caption`);
  for (const head of all('th')) unless(head.hasAttribute('scope'), `${name(head)} has no scope`);
  const ids = all('[id]').map(({ id }) => id);
  unless(new Set(ids).size === ids.length, 'an id stands twice');

  const channels = (color: string): number[] => (color.match(/[\d.]+/g) ?? []).map(Number);
  const luminance = (color: string): number => {
    const [r = 0, g = 0, b = 0] = channels(color).map((value) => {
      const part = value / 255;
      return part <= 0.04045 ? part / 12.92 : ((part + 0.055) / 1.055) ** 2.4;
    });
    return 0.2126 * r + 0.7152 * g + 0.0722 * b;
  };
  const paper = (element: Element | null): string => {
    if (element === null) return 'rgb(255, 255, 255)';
    const { backgroundColor } = getComputedStyle(element);
    return channels(backgroundColor)[3] === 0 ? paper(element.parentElement) : backgroundColor;
  };
  for (const element of all('#app *')) {
    const ownText = [...element.childNodes].some((node) => node.nodeType === 3 && node.nodeValue?.trim() !== '');
    if (!ownText || element.closest('svg, .hidden') !== null || !element.checkVisibility()) continue;
    const [ink, ground] = [luminance(getComputedStyle(element).color), luminance(paper(element))];
    const contrast = (Math.max(ink, ground) + 0.05) / (Math.min(ink, ground) + 0.05);
    unless(contrast >= 4.5, `${name(element)} has a contrast of ${contrast.toFixed(1)}`);
  }
  return found;
}

/** Builds the sidebar from the manual's index, which has a heading for each reader and a list item for each subject. */
export function navigationOf(index) {
  const [, ...readers] = index.split(/^## /m);
  return readers.map((section, place) => {
    const [introduction, ...subjects] = section.split(/^- /m);
    return { text: introduction.split('\n')[0], collapsed: place > 0, items: subjects.flatMap(itemsOf) };
  });
}

/** A list item that starts with a bold label becomes a group. */
function itemsOf(subject) {
  const links = [...subject.matchAll(/\[([^\]]+)\]\(([^)]+)\)/g)];
  const items = links.map(([, label, path]) => ({ text: titleOf(label), link: `/${path.replace(/index\.md$/, '')}` }));
  const [, text] = /^\*\*(.+?):\*\*/.exec(subject) ?? [];
  return text === undefined ? items : [{ text, collapsed: true, items }];
}

const titleOf = (label) => label.replaceAll('`', '').replaceAll(/\s+/g, ' ');

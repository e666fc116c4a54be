import { useData, withBase } from 'vitepress';
import { h, onMounted, ref, watch } from 'vue';

/** A diagram shrinks to fit the page until its labels have 12 px instead of 16 px. Beyond that it scrolls. */
const MIN_SCALE = 0.75;
/** By default, a long label pushes the participants apart. */
const sequence = { wrap: true, width: 110, actorMargin: 20, diagramMarginX: 10 };

let loading;
let count = 0;

/** Mermaid is large, so only a page with a diagram loads it. */
function loadMermaid() {
  loading ??= new Promise((onload, onerror) => {
    const script = document.createElement('script');
    document.head.append(Object.assign(script, { src: withBase('/mermaid.js'), onload, onerror }));
  });
  return loading.then(() => window.mermaid);
}

/** A Mermaid diagram in the colors of the current theme. It shows its source until it has been drawn. */
export const Diagram = {
  props: ['source'],
  setup(props) {
    const { isDark } = useData();
    const source = decodeURIComponent(props.source);
    const svg = ref(null);
    const draw = async () => {
      const mermaid = await loadMermaid();
      const theme = isDark.value ? 'dark' : 'neutral';
      mermaid.initialize({ startOnLoad: false, securityLevel: 'strict', theme, sequence });
      svg.value = (await mermaid.render(`diagram-${count++}`, source)).svg;
    };
    onMounted(draw);
    watch(isDark, draw);
    return () => {
      if (svg.value === null) return h('pre', source);
      const [, width] = /viewBox="\S+ \S+ (\S+)/.exec(svg.value);
      const style = { '--min-width': `${width * MIN_SCALE}px` };
      return h('figure', { class: 'diagram', tabindex: 0, style, innerHTML: svg.value });
    };
  },
};

import { useData, withBase } from 'vitepress';
import { h, onMounted, ref, watch } from 'vue';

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
      mermaid.initialize({ startOnLoad: false, securityLevel: 'strict', theme: isDark.value ? 'dark' : 'neutral' });
      svg.value = (await mermaid.render(`diagram-${count++}`, source)).svg;
    };
    onMounted(draw);
    watch(isDark, draw);
    return () => (svg.value === null ? h('pre', source) : h('figure', { class: 'diagram', innerHTML: svg.value }));
  },
};

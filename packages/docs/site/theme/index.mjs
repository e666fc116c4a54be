import DefaultTheme from 'vitepress/theme-without-fonts';
import { copyCommands } from './copy-commands.mjs';
import { Diagram } from './diagram.mjs';
import './style.css';

export default {
  extends: DefaultTheme,
  enhanceApp({ app }) {
    app.component('Diagram', Diagram);
    if (!import.meta.env.SSR) window.addEventListener('click', copyCommands, { capture: true });
  },
};

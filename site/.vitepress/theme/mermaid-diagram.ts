import type { Mermaid } from "mermaid";
import { useData, withBase } from "vitepress";
import { defineComponent, h, onMounted, onUnmounted, ref, watch } from "vue";

/** A diagram always fits the page at first. If it has to shrink further than this, a button enlarges it. */
const LEGIBLE_SCALE = 0.7;
/** In a column narrower than this, sequence diagrams wrap their labels to keep the participants close. */
const NARROW_COLUMN = 600;
const NARROW_SEQUENCE = {
  wrap: true,
  width: 104,
  actorMargin: 4,
  diagramMarginX: 4,
  wrapPadding: 2,
};
let nextId = 0;

/** Draws a diagram in the page's color scheme. Its source shows until then, and if it is invalid. */
export const MermaidDiagram = defineComponent({
  props: { source: { type: String, required: true } },
  setup(props) {
    const { isDark } = useData();
    const svg = ref<string>();
    const element = ref<HTMLElement>();
    const columnWidth = ref(Infinity);
    const enlarged = ref(false);
    let observer: ResizeObserver | undefined;

    async function draw(): Promise<void> {
      const url = withBase("/mermaid/dist/mermaid.esm.min.mjs");
      const { default: mermaid } = (await import(/* @vite-ignore */ url)) as { default: Mermaid };
      mermaid.initialize({
        startOnLoad: false,
        suppressErrorRendering: true,
        theme: isDark.value ? "dark" : "neutral",
        flowchart: { nodeSpacing: 20, rankSpacing: 32, padding: 8, wrappingWidth: 260 },
        sequence: columnWidth.value < NARROW_COLUMN ? NARROW_SEQUENCE : {},
      });
      svg.value = (await mermaid.render(`diagram-${nextId++}`, props.source)).svg;
    }

    onMounted(() => {
      const column = element.value!;
      columnWidth.value = column.clientWidth;
      observer = new ResizeObserver(() => (columnWidth.value = column.clientWidth));
      observer.observe(column);
      return draw();
    });
    onUnmounted(() => observer?.disconnect());
    watch(isDark, draw);

    return () => {
      const root = { class: "diagram", ref: element };
      if (svg.value === undefined) return h("div", root, [h("pre", props.source)]);
      const width = Number(/viewBox="\S+ \S+ (\S+)/.exec(svg.value)?.[1] ?? 0);
      const isSmall = columnWidth.value < width * LEGIBLE_SCALE;
      const style = { minWidth: isSmall && enlarged.value ? `${width}px` : undefined };
      const button = { type: "button", onClick: () => (enlarged.value = !enlarged.value) };
      return h("div", root, [
        isSmall && h("button", button, enlarged.value ? "Fit to the page" : "Enlarge"),
        h("div", { class: "viewport" }, h("div", { style, innerHTML: svg.value })),
      ]);
    };
  },
});

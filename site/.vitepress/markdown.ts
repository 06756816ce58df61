/** Makes VitePress read Markdown as GitHub does, and adapts code blocks and tables. */
import { slug } from "github-slugger";
import type { MarkdownOptions, MarkdownRenderer } from "vitepress";
import { isExternal } from "../routes.ts";
import { base } from "../settings.ts";
import { markWideTables } from "./tables.ts";
import { parseTranscript, renderTranscript } from "./transcript.ts";

const SHELLS = new Set(["sh", "bash"]);

function configure(md: MarkdownRenderer): void {
  const { rules } = md.renderer;

  // Vue would evaluate double braces, as in a Helm template.
  for (const name of ["text", "code_inline"]) {
    const render = rules[name]!;
    rules[name] = (...args) => render(...args).replaceAll("{{", "&#123;&#123;");
  }

  // Comments hold commands for the manual's tests, which the search must not index.
  rules.html_block = (tokens, index) => tokens[index]!.content.replaceAll(/<!--[\s\S]*?-->/g, "");

  // VitePress's rule would convert each anchor to its own style.
  rules["link_open"] = (tokens, index, options, _env, renderer) => {
    const token = tokens[index]!;
    const href = token.attrGet("href") ?? "";
    if (!isExternal(href))
      token.attrSet("href", href.replace(/^\//, base).replace(/\.md(?=#|$)/, ".html"));
    return renderer.renderToken(tokens, index, options);
  };

  const renderFence = rules.fence!;
  rules.fence = (tokens, index, ...rest) => {
    const { info, content } = tokens[index]!;
    const language = info.trim();
    if (language === "mermaid")
      return `<MermaidDiagram source="${md.utils.escapeHtml(content)}" />`;
    const exchanges = language === "console" || language === "text" ? parseTranscript(content) : [];
    if (exchanges.length > 0) return renderTranscript(md, exchanges);

    const html = renderFence(tokens, index, ...rest);
    // In a block with a shell's class, Copy would take a redirection that starts a line for a prompt, and drop it.
    if (SHELLS.has(language)) return html.replace(/language-\w+/, "language-commands");
    const isOutput = language === "text" && SHELLS.has(tokens[index - 1]?.info ?? "");
    return isOutput ? html.replace("language-text", "language-output") : html;
  };

  markWideTables(md);
}

export const markdown: MarkdownOptions = {
  anchor: { slugify: (heading) => slug(heading) },
  attrs: { disable: true },
  linkify: false,
  config: configure,
};

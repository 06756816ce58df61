/** Adapts a package to a registry's page, which shows it apart from its repository. */

/** Returns the manifest's fields for a repository on GitHub. npm compares `repository` with the provenance. */
export function repositoryFields(repository: string, directory: string): object {
  return {
    repository: {
      type: "git",
      url: `git+${repository}.git`,
      ...(directory !== "" && { directory }),
    },
    homepage: `${repository}#readme`,
    bugs: `${repository}/issues`,
  };
}

const CODE_OR_LINK = /```[\s\S]*?```|`[^`\n]*`|\]\((?!#|[a-z]+:)([^)\s]+)\)/g;

/** Points the relative links of the page at `path`, which starts with a tag, to the repository. */
export function withAbsoluteLinks(markdown: string, repository: string, path: string): string {
  return markdown.replace(CODE_OR_LINK, (text, link: string | undefined) => {
    if (link === undefined) return text;
    const view = /\.(svg|png|gif)$/.test(link) ? "raw" : "blob";
    return `](${new URL(link, `${repository}/${view}/${path}`).href})`;
  });
}

/**
 * Renders the pages of the manual that the Stage links to, so that a replica can serve them without
 * internet access.
 */

import { Marked } from 'marked';
import type { Plugin } from 'vite';
import { DOCUMENTS_PATH, readDocuments } from './src/lib/stage/documents.ts';

/** The pages of `docs/` that are served, as `manual/NAME.html`. */
export const PAGES = ['tutorial', 'your-application', 'deploy', 'performance', 'bft'];

const STYLE = `:root { color-scheme: light dark; font: 16px/1.55 system-ui, sans-serif; }
body { max-width: 46rem; margin: 0 auto; padding: 1rem; overflow-wrap: break-word; }
pre, table { display: block; overflow-x: auto; }
pre { padding: .75rem; border-radius: 8px; background: #8882; }
code { font-size: .875em; }
table { border-collapse: collapse; }
td, th { padding: .3rem .6rem; border: 1px solid #8886; text-align: start; }
`;

/** Returns a heading's anchor in the form that GitHub uses, which the manual's links assume. */
const anchorOf = (heading: string) =>
  heading
    .toLowerCase()
    .replace(/[^\p{L}\p{N} _-]/gu, '')
    .replaceAll(' ', '-');

/** Renders a page. A link to a file that is not served becomes text that names the file. */
export function renderPage(markdown: string): string {
  const marked = new Marked({
    renderer: {
      heading({ tokens, depth, text }) {
        return `<h${depth} id="${anchorOf(text)}">${this.parser.parseInline(tokens)}</h${depth}>\n`;
      },
      link({ tokens, href }) {
        const text = this.parser.parseInline(tokens);
        const [path = ''] = href.split('#');
        if (path === '' || /^https?:/.test(path)) {
          return `<a href="${href}" rel="noreferrer">${text}</a>`;
        }
        if (PAGES.some((page) => path === `${page}.md`)) {
          return `<a href="${href.replace('.md', '.html')}">${text}</a>`;
        }
        return `${text} (<code>${path.startsWith('../') ? path.slice(3) : `docs/${path}`}</code> in the source)`;
      },
      html: () => '',
      // Charts are not served, and the tables beside them have the same figures.
      image: () => '',
    },
  });
  return `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${/^# (.*)/.exec(markdown)?.[1] ?? 'Manual'} · Outvote</title>
<link rel="stylesheet" href="style.css">
<main>${marked.parse(markdown, { async: false })}</main>
</html>
`;
}

/**
 * Returns every built file that depends on a document, by its path. The paths have no content hash,
 * because a new hash would rename each chunk that refers to the file, and then their importers.
 * `read` returns the contents of a file in the repository.
 */
export function manualFiles(read: (path: string) => string): Record<string, string> {
  return {
    'manual/style.css': STYLE,
    [DOCUMENTS_PATH]: JSON.stringify(readDocuments(read)),
    ...Object.fromEntries(PAGES.map((page) => [`manual/${page}.html`, renderPage(read(`docs/${page}.md`))])),
  };
}

/** Adds those files to the build. */
export function manual(read: (path: string) => string): Plugin {
  return {
    name: 'manual',
    generateBundle() {
      for (const [fileName, source] of Object.entries(manualFiles(read))) {
        this.emitFile({ type: 'asset', fileName, source });
      }
    },
  };
}

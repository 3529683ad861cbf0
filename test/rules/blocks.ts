import { prose } from './markdown.ts';
import { pageNames, readPage } from './pages.ts';

/** One fenced block of a page. */
export interface Block {
  page: string;
  /** Line of its first fence, from 1. */
  line: number;
  /** The heading of the second level above it, or ''. */
  chapter: string;
  /** The first word behind the fence: sh, js, python, …; '' for what a command prints. */
  language: string;
  /** The second word behind the fence, which is the name under which readers save the block. */
  file: string | undefined;
  text: string;
  /** Reason in `<!-- not run: why -->` above the block. */
  notRun: string | undefined;
  /** Expected output, from the block without a language right below. */
  prints: string[];
}

/** Languages of blocks that are not examples. */
export const pictures = ['text', 'mermaid'];

/** All blocks of a page in their order. */
export function blocksOf(page: string): Block[] {
  const blocks: Block[] = [];
  const text = readPage(page);
  const fenced = /(?:^<!-- not run: (.+) -->\n)?^```(\w*)(?: (\S+))?\n([\s\S]*?)^```$/gm;
  let end = 0;
  for (const match of text.matchAll(fenced)) {
    const [whole, notRun, language = '', file, body = ''] = match;
    const before = blocks.at(-1);
    const follows = before?.language === 'sh' && text.slice(end, match.index).trim() === '';
    end = match.index + whole.length;
    if (language === '' && follows) before.prints = body.trim().split('\n');
    else {
      const line = text.slice(0, match.index).split('\n').length + (notRun === undefined ? 0 : 1);
      const chapter =
        prose(text.slice(0, match.index))
          .match(/(?<=^## ).+/gm)
          ?.at(-1) ?? '';
      blocks.push({ page, line, chapter, language, file, text: body, notRun, prints: [] });
    }
  }
  return blocks;
}

/** Whether a block is a step of the walk-through of a cluster. These have numbered headings, and need one shell for all. */
export const isClusterStep = ({ page, chapter }: Block): boolean =>
  page === 'docs/operations/cluster.md' && /^\d+\. /.test(chapter);

/** All blocks of the documentation. */
export const allBlocks: readonly Block[] = pageNames.flatMap(blocksOf);

import { defaultKeymap, history, historyKeymap } from '@codemirror/commands';
import { HighlightStyle, StreamLanguage, type StreamParser, syntaxHighlighting } from '@codemirror/language';
import { javascript } from '@codemirror/legacy-modes/mode/javascript';
import { powerShell } from '@codemirror/legacy-modes/mode/powershell';
import { python } from '@codemirror/legacy-modes/mode/python';
import { shell } from '@codemirror/legacy-modes/mode/shell';
import { Compartment, EditorState } from '@codemirror/state';
import { EditorView, highlightSpecialChars, keymap, lineNumbers } from '@codemirror/view';
import { tags } from '@lezer/highlight';

/** An open editor of a script. */
export interface Editor {
  highlightFor(program: string): void;
  close(): void;
}

/** Languages by the file name of the program. */
const languages: readonly (readonly [RegExp, StreamParser<unknown>])[] = [
  [/^(ba|da|k|z|a)?sh\b/, shell],
  [/^(python|pypy)/, python],
  [/^(node|deno|bun)/, javascript],
  [/^(pwsh|powershell)/, powerShell],
];

const colours = HighlightStyle.define([
  { tag: tags.keyword, color: 'var(--lost)' },
  { tag: [tags.string, tags.regexp, tags.quote], color: 'var(--succeeded)' },
  { tag: [tags.number, tags.atom, tags.bool, tags.attributeName], color: 'var(--ready)' },
  { tag: [tags.standard(tags.variableName), tags.definition(tags.variableName)], color: 'var(--accent)' },
  { tag: [tags.comment, tags.meta], color: 'var(--soft)', fontStyle: 'italic' },
]);

const theme = EditorView.theme({
  '&': { maxHeight: '60vh' },
  '&.cm-focused': { outline: 'none' },
  '.cm-scroller': { font: '12px/18px var(--mono)' },
  '.cm-content': { caretColor: 'var(--text)' },
  '.cm-content, .cm-gutter': { minHeight: '188px' },
  '.cm-gutters': { color: 'var(--soft)', background: 'var(--ground)', borderColor: 'var(--line)' },
  '.cm-specialChar': { color: 'var(--failed)' },
});

/** Replaces selected text in place of Chromium, which would keep its colour with an inline style that the CSP refuses. */
function replaceSelection({ inputType, data }: InputEvent, view: EditorView): boolean {
  if (inputType !== 'insertText' || data === null || view.state.selection.main.empty) return false;
  view.dispatch(view.state.replaceSelection(data), { userEvent: 'input.type', scrollIntoView: true });
  return true;
}

/** Opens an editor in a shadow root of `host`. In the document, its styles would need a laxer CSP. */
export function openEditor(
  host: HTMLElement,
  { text, label, onChange }: { text: string; label: string; onChange: (text: string) => void },
): Editor {
  const root = host.attachShadow({ mode: 'open' });
  const language = new Compartment();
  const view = new EditorView({
    root,
    parent: root,
    doc: text,
    extensions: [
      // A stored CR stays, and is shown. Pasted text gets LF, since a shell takes CR as part of a word.
      EditorState.lineSeparator.of('\n'),
      EditorView.clipboardInputFilter.of((pasted) => pasted.replaceAll('\r\n', '\n')),
      highlightSpecialChars({ addSpecialChars: /[\u202a-\u202e\u2066-\u2069]/ }),
      EditorView.domEventHandlers({ beforeinput: replaceSelection }),
      lineNumbers(),
      history(),
      // Tab is not bound, so that it leaves the editor.
      keymap.of([...defaultKeymap, ...historyKeymap]),
      language.of([]),
      syntaxHighlighting(colours),
      theme,
      EditorView.lineWrapping,
      EditorView.contentAttributes.of({ 'aria-label': label, tabindex: '0' }),
      EditorView.updateListener.of(({ docChanged, state }) => docChanged && onChange(state.doc.toString())),
    ],
  });
  host.focus = () => view.focus();
  return {
    highlightFor: (program) => {
      const name = program.replace(/.*[/\\]/, '');
      const parser = languages.find(([pattern]) => pattern.test(name))?.[1];
      view.dispatch({ effects: language.reconfigure(parser ? StreamLanguage.define(parser) : []) });
    },
    close: () => view.destroy(),
  };
}

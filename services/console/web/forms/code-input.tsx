import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import type { Editor } from './editor.ts';
import type { Control } from './inputs.tsx';
import { valueAt } from './values.ts';

/** Input of a script. It is a plain textarea if the editor cannot be loaded. */
export function CodeInput({ label, value = '', owner, set, attributes }: Control): JSX.Element {
  const host = useRef<HTMLDivElement>(null);
  const [editor, setEditor] = useState<Editor | 'failed' | undefined>(undefined);
  const text = value as string;
  const program = (valueAt(owner, 'script.program') as string | undefined) ?? '';
  const onChange = useRef(set);
  onChange.current = set;
  useEffect(() => {
    let opened: Editor | undefined;
    import('./editor.ts').then(
      ({ openEditor }) => {
        if (host.current === null) return;
        opened = openEditor(host.current, { text, label, onChange: (next) => onChange.current(next || undefined) });
        setEditor(opened);
      },
      () => setEditor('failed'),
    );
    return () => opened?.close();
  }, []);
  useEffect(() => (typeof editor === 'object' ? editor.highlightFor(program) : undefined), [editor, program]);
  return editor === 'failed' ? (
    <textarea
      {...attributes}
      rows={12}
      aria-label={label}
      spellcheck={false}
      value={text}
      onInput={(event) => set(event.currentTarget.value || undefined)}
    />
  ) : (
    <div ref={host} class={editor === undefined ? 'editor loading' : 'editor'} />
  );
}

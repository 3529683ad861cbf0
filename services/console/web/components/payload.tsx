import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { formatSize } from '../format.ts';
import { fromBase64, hexOf, jsonProblem, looksLikeJson, prettyJson, textOfBytes } from '../payload.ts';
import { t } from '../texts/texts.ts';
import { Block, CopyButton } from './text.tsx';

/** Maximum bytes shown. Longer payloads are cut. */
const maxShownBytes = 64 * 1_024;

/** The payload of a job as JSON, text or bytes. */
export function Payload({ base64 }: { base64: string }): JSX.Element {
  const bytes = fromBase64(base64);
  const text = textOfBytes(bytes);
  const json = text === undefined ? undefined : prettyJson(text);
  const forms = [...(json === undefined ? [] : ['JSON']), ...(text === undefined ? [] : [t.text]), 'Hex'];
  const [chosen, choose] = useState('');
  const form = forms.includes(chosen) ? chosen : (forms[0] ?? '');
  const whole =
    form === 'JSON' ? (json ?? '') : form === 'Hex' ? hexOf(bytes.subarray(0, maxShownBytes)) : (text ?? '');
  if (bytes.length === 0) return <p class="hint">{t.noPayload}</p>;
  return (
    <>
      <div class="choices" role="group" aria-label={t.payload}>
        {forms.map((name) => (
          <button key={name} type="button" aria-pressed={name === form} onClick={() => choose(name)}>
            {name}
          </button>
        ))}
        <span class="hint">{formatSize(bytes.length)}</span>
        {text !== undefined && <CopyButton text={text} />}
      </div>
      <Block text={whole.slice(0, maxShownBytes * 5)} />
      {bytes.length > maxShownBytes && form === 'Hex' && <p class="hint">{t.shownInPart(formatSize(maxShownBytes))}</p>}
    </>
  );
}

/** Says whether a payload is JSON. */
export function payloadHint(text: string): string {
  const problem = jsonProblem(text);
  return problem === undefined ? (looksLikeJson(text) ? t.validJson : t.anyText) : t.invalidJson(problem);
}

/** Edits a payload as text, and says whether it is JSON. */
export function PayloadField({ value, onChange }: { value: string; onChange: (text: string) => void }): JSX.Element {
  return (
    <label class="wide">
      <span>{t.payload}</span>
      <textarea
        name="payload"
        rows={5}
        spellcheck={false}
        value={value}
        onInput={(event) => onChange(event.currentTarget.value)}
      />
      <small class={jsonProblem(value) === undefined ? '' : 'warn'}>{payloadHint(value)}</small>
    </label>
  );
}

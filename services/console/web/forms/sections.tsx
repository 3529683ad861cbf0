import type { ComponentChildren, JSX } from 'preact';
import { useState } from 'preact/hooks';
import { Icon } from '../components/icon.tsx';
import { shortened } from '../format.ts';
import { f } from '../texts/form-texts.ts';
import { type Field, isShown, jobTable, type Section } from './field-table.ts';
import { linesOf, textsOf } from './field-words.ts';
import { useForm } from './form-state.ts';
import { Input } from './inputs.tsx';
import { valueAt, type Values } from './values.ts';

interface Part {
  section: Section;
  /** Path of the job or step with a dot at its end, or empty. */
  base: string;
  table?: readonly Field[];
}

function useFields({ section, base, table = jobTable }: Part): Field[] {
  const { draft, isEdit } = useForm();
  const owner = valueAt(draft, base) as Values;
  const step = base.endsWith('.job.') ? (valueAt(draft, base.slice(0, -4)) as Values) : undefined;
  const fields = table.filter((field) => field.section === section && !(isEdit && field.name === 'suspended'));
  return fields.filter((field) => isShown(field, owner, step));
}

/** The inputs of a section. */
export function Inputs(props: Part): JSX.Element {
  const fields = useFields(props);
  return (
    <>
      {fields.map((field) => (
        <Input key={props.base + field.path} field={field} base={props.base} />
      ))}
    </>
  );
}

/** A section that is always open. */
export function Card({ title, children }: { title: string; children: ComponentChildren }): JSX.Element {
  return (
    <div class="card" role="group" aria-label={title}>
      <h2>{title}</h2>
      <div class="inputs">{children}</div>
    </div>
  );
}

/** A section that folds. Its summary has the values that are set, or else what the defaults mean. */
export function Folded(
  props: Part & { isOpen?: boolean; before?: ComponentChildren; after?: ComponentChildren; summary?: string },
): JSX.Element | null {
  const { section, base } = props;
  const { draft, problems } = useForm();
  const [isOpen, setOpen] = useState(props.isOpen === true);
  const fields = useFields(props);
  if (fields.length === 0) return null;
  const [title, standard] = f.sections[section];
  const values = fields.flatMap((field) => {
    const value = valueAt(draft, base + field.path);
    const lines = value === 'none' && field.input === 'mode' ? [] : linesOf(field, value, draft);
    const { label } = textsOf(field);
    if (lines.length === 0) return [];
    if (field.input === 'mode') return draft['_when'] === 'cron' && field.name === '_when' ? [] : lines;
    if (section === 'when' && field.input === 'text') return lines;
    return ['flag', 'payload', 'step'].includes(field.input) ? [label] : [f.labelled(label, lines.join(', '))];
  });
  const said = [props.summary ?? '', ...values].filter(Boolean).join(' · ');
  const isWrong = problems.some(({ path }) => fields.some((field) => base + field.path === path));
  return (
    <details class="folded" open={isOpen} onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>
        <Icon name="right" />
        <strong class={isWrong ? 'wrong' : ''}>{title}</strong>
        <span class={said === '' ? 'soft' : ''}>{shortened(said || (standard ?? ''), 200)}</span>
      </summary>
      <div class="inputs">
        {props.before}
        <Inputs {...props} />
        {props.after}
      </div>
    </details>
  );
}

/** Sections that fold, in the order of the form. */
const foldedSections = [
  'options',
  'retries',
  'limits',
  'calendar',
  'overlap',
  'period',
  'shards',
  'stream',
  'placement',
  'after',
  'about',
] as const;

/** The folding sections of a job: those of `first`, then all that every form folds. */
export function FoldedSections({ base, first = [] }: { base: string; first?: readonly Section[] }): JSX.Element {
  return (
    <>
      {[...first, ...foldedSections].map((section) => (
        <Folded key={section} section={section} base={base} />
      ))}
    </>
  );
}

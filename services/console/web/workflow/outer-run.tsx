import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { call } from '../state/call.js';
import { t } from '../texts/texts.js';

/** Returns the tasks and titles of a run and those around it, the outermost first. Empty if it cannot be read. */
export async function outerName(id: string | undefined): Promise<string> {
  if (id === undefined) return '';
  const found = await call('AdminService/GetInstance', { instance_id: id }).catch(() => undefined);
  const { task_id: task, title } = found?.instance?.job ?? {};
  return [await outerName(found?.instance?.parent), title ? `${task} (${title})` : task].filter(Boolean).join(' › ');
}

/** Names the run to which a step or part belongs. */
export function OuterName({ id }: { id: string }): JSX.Element {
  const [name, setName] = useState('');
  useEffect(() => void outerName(id).then(setName), [id]);
  return <>{name || t.openRun}</>;
}

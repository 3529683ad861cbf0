import type { JSX } from 'preact';
import { ask } from '../components/dialog.tsx';
import { call } from '../state/call.ts';
import { denialReason } from '../state/session.ts';
import { t } from '../texts/texts.ts';
import type { Problem } from './problems.tsx';

/** Button that ends STORE_REWOUND or STORE_MOVED. There is none for other problems, or if the user lacks the role. */
export function AcknowledgeButton({
  problem: { kind, subject = '', cause },
}: {
  problem: Problem;
}): JSX.Element | null {
  const method = 'AlertService/AcknowledgeRewind';
  if ((kind !== 'STORE_REWOUND' && kind !== 'STORE_MOVED') || denialReason(method) !== undefined) return null;
  const confirm = (): void =>
    ask({
      title: t.alerts.acknowledgeTitle,
      body: <p>{cause}</p>,
      button: t.alerts.acknowledge,
      run: () => call(method, { subject }).then(() => ({ text: t.alerts.acknowledged })),
    });
  return (
    <button type="button" class="small" onClick={confirm}>
      {t.alerts.acknowledge}…
    </button>
  );
}

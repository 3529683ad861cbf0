/* Signals and messages to a durable run, or to a step that waits. */
import type { JSX } from 'preact';
import type { JournalEntry } from '../../../../shared/workflow/journal.ts';
import { ask } from '../components/dialog.tsx';
import { Block, Time } from '../components/text.tsx';
import { call } from '../state/call.ts';
import { num, type Run } from '../state/calls.ts';
import { useWatch } from '../state/live.ts';
import { newId } from '../state/new-id.ts';
import { denialReason } from '../state/session.ts';
import { waitTexts } from '../texts/wait-texts.ts';

/** A button for each signal or message that a step waits for, or their names and the role that the viewer lacks. */
export function SendButtons({
  run,
  wait,
}: {
  run: Run;
  wait: Pick<JournalEntry, 'signals' | 'receives'>;
}): JSX.Element {
  const { signals = [], receives = false } = wait;
  const titleOf = receives ? waitTexts().sendMessage : waitTexts().sendSignal;
  const denial = denialReason('JobService/SignalJob', run.job?.node_group);
  if (denial !== undefined)
    return (
      <p class="hint">
        <code>{signals.join(', ')}</code> {denial}
      </p>
    );
  return (
    <div class="buttons">
      {signals.map((name) => (
        <button
          key={name}
          type="button"
          class={signals.length === 1 ? 'primary' : ''}
          onClick={() => askValue(run, titleOf(name), name, receives)}
        >
          {titleOf(name)}…
        </button>
      ))}
    </div>
  );
}

function askValue(run: Run, title: string, name: string, isMessage: boolean): void {
  const words = waitTexts();
  const request = { node_group: run.job?.node_group ?? '', instance_id: run.instance_id ?? '', name, value: '' };
  // A second click after a lost reply sends the same message.
  const id = newId();
  ask({
    title,
    body: (
      <label class="wide">
        <span>{words.value}</span>
        <textarea name="value" rows={4} onInput={(event) => (request.value = event.currentTarget.value)} />
      </label>
    ),
    button: words.send,
    run: async () => {
      await (isMessage
        ? call('JobService/SendMessage', { ...request, message_id: id })
        : call('JobService/SignalJob', request));
      return { text: words.sent };
    },
  });
}

/** The oldest messages that a run has not received. */
export function UnreadMessages({ id }: { id: string }): JSX.Element | null {
  const { messages = [], next_page_token: more } =
    useWatch('JobService/ListMessages', { instance_id: id, page_size: 20 }).data ?? {};
  if (messages.length === 0) return null;
  return (
    <section>
      <h2>{waitTexts().unreadMessages}</h2>
      <dl class="pairs">
        {messages.map(({ name, message_id: key, value, at }) => (
          <div key={`${name} ${key}`}>
            <dt>
              {name} · <Time at={num(at)} />
            </dt>
            <dd>{value && <Block text={value} />}</dd>
          </div>
        ))}
      </dl>
      {more && <p class="hint">{waitTexts().moreMessages}</p>}
    </section>
  );
}

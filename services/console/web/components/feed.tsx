import type { JSX } from 'preact';
import { useFeed } from '../state/feed.ts';
import { useFollowEnd } from '../state/follow-end.ts';
import { t } from '../texts/texts.ts';

/** Live feed of a run. It shows nothing until the run has emitted a value. */
export function Feed({ id, group }: { id: string; group: string }): JSX.Element | null {
  const parts = useFeed(id, group);
  const { content } = useFollowEnd();
  if (parts.length === 0) return null;
  return (
    <section class="feed">
      <div class="section-head">
        <h2>{t.feed}</h2>
      </div>
      <div class="lines wrap" tabIndex={0} role="log" aria-label={t.feed}>
        <div ref={content}>
          {parts.map(({ step, attempt, text, isCut }) => (
            <div key={step} class="line">
              <span class="number" title={t.attempt}>
                {attempt}
              </span>
              {step !== '' && (
                <span class="source" title={step}>
                  {step}
                </span>
              )}
              <span class="text">{isCut ? `…${text}` : text}</span>
            </div>
          ))}
        </div>
      </div>
      <p class="hint">{t.feedHint}</p>
    </section>
  );
}

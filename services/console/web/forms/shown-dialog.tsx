import { type ComponentChildren, render } from 'preact';
import { t } from '../texts/texts.ts';
import '../style/job-view.css';

/** Opens a dialog that only shows something. It stays open when the query of the page changes, as the filters of a log do. */
export function show(title: string, body: ComponentChildren): void {
  const dialog = document.body.appendChild(document.createElement('dialog'));
  const close = (): void => dialog.close();
  dialog.className = 'shown';
  dialog.ariaLabel = title;
  dialog.addEventListener('close', () => {
    removeEventListener('popstate', close);
    render(null, dialog);
    dialog.remove();
  });
  dialog.addEventListener('click', ({ target }) => (target as Element).closest('a:not([target])') && close());
  addEventListener('popstate', close);
  render(
    <div class="dialog-body">
      <div class="section-head">
        <h2>{title}</h2>
        <button type="button" onClick={close}>
          {t.close}
        </button>
      </div>
      {body}
    </div>,
    dialog,
  );
  dialog.showModal();
}

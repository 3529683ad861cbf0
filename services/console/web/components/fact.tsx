import type { ComponentChildren, JSX } from 'preact';

/** A name with its value, in the row below the title of a page. */
export function Fact(props: { name: string; class?: string; children: ComponentChildren }): JSX.Element {
  return (
    <div>
      <dt>{props.name}</dt>
      <dd class={props.class ?? ''}>{props.children}</dd>
    </div>
  );
}

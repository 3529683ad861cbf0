import { expect, it } from 'vitest';
import { Rights } from '../../shared/access/rights.ts';
import { kindViewsFor } from './catalog.ts';
import type { KindView } from './web/catalog/kind-view.ts';

function viewsWith(...grants: string[]): Record<string, KindView> {
  const views = kindViewsFor({ name: 'anna', token: '', rights: new Rights(grants), key: '' });
  return Object.fromEntries(views.map((view) => [view.name, view]));
}

it('describes the fields of a kind by the contract and its row', () => {
  const { alert, silence } = viewsWith('read');
  const forms = [...(alert?.fields ?? []), ...(silence?.fields ?? [])].map(({ name, form }) => `${name} ${form}`);
  expect(forms).toEqual(
    expect.arrayContaining(['on list', 'type text', 'after duration', 'min_count number', 'until time']),
  );
});

it.each([
  [['read'], [], []],
  [['operate:shop', 'administer:etl'], [], ['shop', 'etl']],
  [['operate'], [], ['*']],
  [['administer'], ['*'], ['*']],
])('tells %j where it may change channels and rules', (grants, channel, alert) => {
  expect(viewsWith(...grants)).toMatchObject({
    channel: { writableGroups: channel },
    alert: { writableGroups: alert },
  });
});

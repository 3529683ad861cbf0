import { describe, expect, it } from 'vitest';
import { families } from './families.ts';
import { Histogram } from './histogram.ts';
import { joinMetrics, Scrape } from './scrape.ts';

const samplesOf = (text: string): string[] => text.split('\n').filter((line) => line !== '' && !line.startsWith('#'));

function scraped(fill: (scrape: Scrape) => void): string {
  const scrape = new Scrape();
  fill(scrape);
  return scrape.text();
}

describe('Scrape', () => {
  it('writes each family as one block after its HELP and TYPE, and ends with a line feed', () => {
    const text = scraped((scrape) => {
      scrape.add('lts_group_paused', ['a'], true);
      scrape.add('lts_partitions', [], 64);
      scrape.add('lts_group_paused', ['b'], false);
    });
    expect(text.split('\n')).toEqual([
      '# HELP lts_group_paused 1 if the group is paused, else 0.',
      '# TYPE lts_group_paused gauge',
      'lts_group_paused{node_group="a"} 1',
      'lts_group_paused{node_group="b"} 0',
      '# HELP lts_partitions Partitions of the store.',
      '# TYPE lts_partitions gauge',
      'lts_partitions 64',
      '',
    ]);
  });

  it.each([
    ['say "hi"', String.raw`say \"hi\"`],
    ['C:\\new\\', 'C:\\\\new\\\\'],
    ['a\n# TYPE x gauge\n', String.raw`a\n# TYPE x gauge\n`],
    ['ends\n', String.raw`ends\n`],
    ['发票 🧾\t$&', '发票 🧾\t$&'],
  ])('escapes the label value %j', (value, written) => {
    const text = scraped((scrape) => scrape.add('lts_repairs_total', [value], 1));
    expect(samplesOf(text)).toEqual([`lts_repairs_total{kind="${written}"} 1`]);
  });

  it('adds up samples whose labels are equal in UTF-8', () => {
    const text = scraped((scrape) => {
      for (const kind of ['\uD800', '\uDC01', '\uFFFD']) scrape.add('lts_repairs_total', [kind], 2);
    });
    expect(samplesOf(text)).toEqual(['lts_repairs_total{kind="\uFFFD"} 6']);
  });

  it('writes cumulative buckets in seconds, with inclusive bounds, and a sum that never falls', () => {
    const histogram = new Histogram();
    for (const ms of [-5_000, 1, 4, 5, 86_400_000]) histogram.observe(ms);
    const samples = samplesOf(scraped((scrape) => scrape.addHistogram('lts_queue_wait_seconds', ['g'], histogram)));
    expect([...samples.slice(0, 3), ...samples.slice(-4)]).toEqual([
      'lts_queue_wait_seconds_bucket{node_group="g",le="0.001"} 2',
      'lts_queue_wait_seconds_bucket{node_group="g",le="0.004"} 3',
      'lts_queue_wait_seconds_bucket{node_group="g",le="0.016"} 4',
      'lts_queue_wait_seconds_bucket{node_group="g",le="67108.864"} 4',
      'lts_queue_wait_seconds_bucket{node_group="g",le="+Inf"} 5',
      'lts_queue_wait_seconds_sum{node_group="g"} 86400.01',
      'lts_queue_wait_seconds_count{node_group="g"} 5',
    ]);
  });
});

it('names families and labels by the conventions of Prometheus', () => {
  for (const [name, { type, labels, help }] of Object.entries(families)) {
    expect([name, name.endsWith('_total')]).toEqual([expect.stringMatching(/^[a-z_]+$/), type === 'counter']);
    expect(labels.filter((label: string) => !/^(?!(job|instance|le)$)[a-z][a-z_]*$/.test(label))).toEqual([]);
    expect(help).toMatch(/^[^\n\\]+$/);
  }
});

it('joins the texts of several workers and clients without repeating a family or a series', () => {
  const textOf = (group: string, age: number): string =>
    scraped((scrape) => {
      scrape.add('lts_worker_slots', [group], 4);
      scrape.add('lts_failstore_oldest_age_seconds', [], age);
    });
  const joined = scraped((scrape) => {
    scrape.add('lts_worker_slots', ['a'], 8);
    scrape.add('lts_worker_slots', ['b'], 4);
    scrape.add('lts_failstore_oldest_age_seconds', [], 2.5);
  });
  expect(joinMetrics(textOf('a', 1), '', textOf('b', 2.5), textOf('a', 2))).toBe(joined);
  expect(joinMetrics()).toBe('');
});

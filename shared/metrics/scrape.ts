import { families } from './families.ts';
import { bucketBoundsMs, Histogram } from './histogram.ts';

type Families = typeof families;
type Name = keyof Families;
type HistogramName = { [N in Name]: Families[N]['type'] extends 'histogram' ? N : never }[Name];
type ValuesFor<Labels> = { readonly [At in keyof Labels]: string };
/** A value for each label of the family, in their order. */
type LabelValues<N extends Name> = ValuesFor<Families[N]['labels']> & readonly string[];

/** The media type of `Scrape.text`. */
export const contentType = 'text/plain; version=0.0.4; charset=utf-8';

const bucketLabels = [...bucketBoundsMs.map((ms) => `le="${ms / 1_000}"`), 'le="+Inf"'];

/**
 * Collects samples in any order, and writes them in the text format 0.0.4 of Prometheus. Samples with the same labels
 * are added up, so that no series appears twice.
 */
export class Scrape {
  /** Values by family, then by the text of their labels. */
  readonly #samples = new Map<Name, Map<string, number | Histogram>>();

  add<N extends Exclude<Name, HistogramName>>(name: N, labels: LabelValues<N>, value: number | boolean): void {
    const [series, key] = this.#find(name, labels);
    series.set(key, ((series.get(key) as number | undefined) ?? 0) + Number(value));
  }

  addHistogram<N extends HistogramName>(name: N, labels: LabelValues<N>, histogram: Histogram): void {
    const [series, key] = this.#find(name, labels);
    const sum = (series.get(key) as Histogram | undefined) ?? new Histogram();
    sum.merge(histogram);
    series.set(key, sum);
  }

  text(): string {
    let text = '';
    for (const [name, series] of this.#samples) {
      text += `# HELP ${name} ${families[name].help}\n# TYPE ${name} ${families[name].type}\n`;
      for (const [labels, value] of series)
        text += typeof value === 'number' ? line(name, labels, value) : histogramLines(name, labels, value);
    }
    return text;
  }

  #find(name: Name, values: readonly string[]): [series: Map<string, number | Histogram>, key: string] {
    const series = this.#samples.getOrInsertComputed(name, () => new Map());
    const { labels } = families[name];
    let key = '';
    for (let at = 0; at < labels.length; at++)
      key += `${at > 0 ? ',' : ''}${labels[at]}="${escaped(values[at] ?? '')}"`;
    return [series, key];
  }
}

/** Escapes a label value. Lone surrogates are replaced here, because UTF-8 would make two different values equal later. */
function escaped(value: string): string {
  if (/^[\w.:-]*$/.test(value)) return value;
  return value
    .replaceAll(/["\\]/g, '\\$&')
    .replaceAll('\n', '\\n')
    .replaceAll(/\p{Surrogate}/gu, '\uFFFD');
}

function line(name: string, labels: string, value: number): string {
  return labels === '' ? `${name} ${value}\n` : `${name}{${labels}} ${value}\n`;
}

function histogramLines(name: string, labels: string, { counts, sumMs }: Histogram): string {
  const start = `${name}_bucket{${labels}${labels === '' ? '' : ','}`;
  let [text, count] = ['', 0];
  bucketLabels.forEach((bound, bucket) => (text += `${start}${bound}} ${(count += counts[bucket] ?? 0)}\n`));
  return text + line(`${name}_sum`, labels, sumMs / 1_000) + line(`${name}_count`, labels, count);
}

/**
 * Joins the results of `metrics()` of several workers and clients into one valid text. Series with the same labels, as
 * of two workers of one group, are added up, except for ages, of which the highest counts.
 */
export function joinMetrics(...texts: readonly string[]): string {
  const byHead = new Map<string, Map<string, number>>();
  for (const block of texts.join('').split(/(?<=\n)(?=# HELP )/)) {
    const [help = '', type = '', ...samples] = block.split('\n').slice(0, -1);
    if (help === '') continue;
    const series = byHead.getOrInsertComputed(`${help}\n${type}\n`, () => new Map());
    for (const sample of samples) {
      const cut = sample.lastIndexOf(' ');
      const [key, value] = [sample.slice(0, cut), Number(sample.slice(cut))];
      const known = series.get(key) ?? 0;
      series.set(key, type.endsWith('_age_seconds gauge') ? Math.max(known, value) : known + value);
    }
  }
  return Array.from(
    byHead,
    ([head, series]) => head + Array.from(series, ([key, value]) => line(key, '', value)).join(''),
  ).join('');
}

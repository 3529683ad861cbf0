import type { Step } from '../../../../shared/grpc/generated/lts/v1/Step.ts';

/** Size of the box of a step, in pixels. */
export const boxSize = { width: 204, height: 50 };
/** Horizontal gap between two layers, where edges bend and have their labels. */
const layerGap = 98;
/** Half of the height reserved for a box, and for a passing edge. */
const halfBox = 38;
const halfLine = 9;
const sweeps = 6;
/** Horizontal overshoot of a back edge beside the boxes. */
const backSwing = 17;

/** A line between the boxes of two steps. */
export interface Line {
  from: string;
  to: string;
  /** SVG path. */
  path: string;
  /** Middle of the first bend. */
  middle: { x: number; y: number };
  end: { x: number; y: number };
}

/** Left-to-right layout of a workflow's steps. */
export interface Layout {
  width: number;
  height: number;
  /** Upper left corners, by the names of the steps. */
  boxes: ReadonlyMap<string, { x: number; y: number }>;
  lines: readonly Line[];
}

/** A node of the layout: a box, or a dummy node where an edge crosses a layer. */
interface Point {
  half: number;
  /** Vertical centre. */
  y: number;
  before: Point[];
  after: Point[];
}

/**
 * Places each step to the right of its predecessors. Edges that span layers get dummy nodes, so that no edge crosses a
 * box. Steps in a cycle are placed too, with one back edge.
 */
export function layOut(steps: readonly Step[]): Layout {
  const layerOf = layersOf(steps);
  const layers: Point[][] = [];
  const add = (layer: number, half: number): Point => {
    const point: Point = { half, y: 0, before: [], after: [] };
    (layers[layer] ??= []).push(point);
    return point;
  };
  const names = [...layerOf].toSorted(([, a], [, b]) => a - b);
  const points = new Map(names.map(([name, layer]) => [name, add(layer, halfBox)]));
  const ways = steps.flatMap(({ name: to = '', after = [] }) =>
    after.flatMap(({ step: from = '' }) => {
      const [first, last] = [points.get(from), points.get(to)];
      if (first === undefined || last === undefined) return [];
      const way = [first];
      for (let layer = (layerOf.get(from) ?? 0) + 1; layer < (layerOf.get(to) ?? 0); layer++)
        way.push(add(layer, halfLine));
      way.push(last);
      const isBack = (layerOf.get(from) ?? 0) >= (layerOf.get(to) ?? 0);
      if (!isBack) way.slice(1).forEach((point, i) => link(way[i] as Point, point));
      return [{ from, to, way }];
    }),
  );
  order(layers);
  align(layers);
  const all = layers.flat();
  const top = Math.min(...all.map(({ y, half }) => y - half));
  for (const point of all) point.y = Math.round(point.y - top);
  const xOf = (layer: number): number => layer * (boxSize.width + layerGap);
  return {
    width: Math.max(0, xOf(layers.length) - layerGap),
    height: Math.max(0, ...all.map(({ y, half }) => y + half)),
    boxes: new Map(
      names.map(([name, layer]) => [name, { x: xOf(layer), y: (points.get(name)?.y ?? 0) - boxSize.height / 2 }]),
    ),
    lines: ways.map(({ from, to, way }) =>
      lineOf(from, to, way, xOf(layerOf.get(from) ?? 0), xOf(layerOf.get(to) ?? 0)),
    ),
  };
}

function link(before: Point, after: Point): void {
  before.after.push(after);
  after.before.push(before);
}

/** Assigns each step to the layer after its last predecessor. */
function layersOf(steps: readonly Step[]): Map<string, number> {
  const back = backEdges(steps);
  const before = new Map(
    steps.map(({ name = '', after = [] }) => {
      const names = after.map(({ step = '' }) => step);
      return [name, names.filter((each) => !back.has(`${each}/${name}`))];
    }),
  );
  const layers = new Map<string, number>();
  const layerOf = (name: string): number => {
    const earlier = before.get(name)?.filter((each) => before.has(each)) ?? [];
    const layer = layers.get(name) ?? Math.max(-1, ...earlier.map(layerOf)) + 1;
    layers.set(name, layer);
    return layer;
  };
  for (const name of before.keys()) layerOf(name);
  return layers;
}

/** Finds the back edges by depth-first search. Without them the graph is acyclic. */
function backEdges(steps: readonly Step[]): Set<string> {
  const followers = new Map<string, string[]>(steps.map(({ name = '' }) => [name, []]));
  for (const { name = '', after = [] } of steps) for (const { step = '' } of after) followers.get(step)?.push(name);
  const back = new Set<string>();
  const [open, done] = [new Set<string>(), new Set<string>()];
  const follow = (name: string): void => {
    open.add(name);
    for (const next of followers.get(name) ?? []) {
      if (open.has(next)) back.add(`${name}/${next}`);
      else if (!done.has(next)) follow(next);
    }
    open.delete(name);
    done.add(name);
  };
  for (const name of followers.keys()) if (!done.has(name)) follow(name);
  return back;
}

function meanOf(values: readonly number[], otherwise: number): number {
  return values.length === 0 ? otherwise : values.reduce((sum, value) => sum + value, 0) / values.length;
}

/** Orders each layer by the mean position of its neighbours, so that few edges cross. */
function order(layers: Point[][]): void {
  const places = new Map<Point, number>();
  const recordPositions = (layer: readonly Point[]): void => layer.forEach((point, place) => places.set(point, place));
  layers.forEach(recordPositions);
  for (let sweep = 0; sweep < sweeps; sweep++) {
    const isForward = sweep % 2 === 0;
    for (const layer of isForward ? layers : layers.toReversed()) {
      const wanted = new Map(
        layer.map((point, place) => {
          const others = isForward ? point.before : point.after;
          return [
            point,
            meanOf(
              others.map((other) => places.get(other) ?? 0),
              place,
            ),
          ];
        }),
      );
      layer.sort((a, b) => (wanted.get(a) ?? 0) - (wanted.get(b) ?? 0));
      recordPositions(layer);
    }
  }
}

/** Moves each point towards the mean of its neighbours, without changing the order. */
function align(layers: readonly Point[][]): void {
  for (const layer of layers) spread(layer, () => 0);
  for (let sweep = 0; sweep < sweeps; sweep++) {
    const isForward = sweep % 2 === 0;
    for (const layer of isForward ? layers : layers.toReversed())
      spread(layer, ({ y, before, after }) =>
        meanOf(
          (isForward ? before : after).map((other) => other.y),
          y,
        ),
      );
  }
}

/** Moves the points of a layer as close to their wanted positions as spacing allows. */
function spread(layer: readonly Point[], wanted: (point: Point) => number): void {
  const places = layer.map(wanted);
  const room = (i: number): number => (layer[i - 1]?.half ?? 0) + (layer[i]?.half ?? 0);
  const down = [...places];
  for (let i = 1; i < down.length; i++) down[i] = Math.max(down[i] ?? 0, (down[i - 1] ?? 0) + room(i));
  const up = [...places];
  for (let i = up.length - 2; i >= 0; i--) up[i] = Math.min(up[i] ?? 0, (up[i + 1] ?? 0) - room(i + 1));
  // Both passes keep the spacing between neighbours, so their mean does too.
  layer.forEach((point, i) => (point.y = ((down[i] ?? 0) + (up[i] ?? 0)) / 2));
}

function lineOf(from: string, to: string, way: readonly Point[], start: number, target: number): Line {
  let [x, y] = [start + boxSize.width, way[0]?.y ?? 0];
  const end = { x: target, y: way.at(-1)?.y ?? 0 };
  let path = `M${x} ${y}`;
  if (target <= start) {
    // A back edge runs above the boxes.
    const top = Math.min(y, end.y) - halfBox + 4;
    path += `C${x + backSwing} ${y} ${x + backSwing} ${top} ${x} ${top}H${target}`;
    path += `C${target - backSwing} ${top} ${target - backSwing} ${end.y} ${target} ${end.y}`;
    return { from, to, path, middle: { x: (x + target) / 2, y: top }, end };
  }
  const middle = { x: x + layerGap / 2, y: (y + (way[1]?.y ?? 0)) / 2 };
  for (const point of way.slice(1)) {
    const [bend, next] = [x + layerGap / 2, x + layerGap];
    path += `${x === start + boxSize.width ? '' : `H${x}`}C${bend} ${y} ${bend} ${point.y} ${next} ${point.y}`;
    [x, y] = [next + boxSize.width, point.y];
  }
  return { from, to, path, middle, end };
}

import { existsSync, readFileSync } from 'node:fs';
import type { Profiler } from 'node:inspector';
import { SourceMap, type SourceMapPayload } from 'node:module';
import { join, normalize } from 'node:path';
import { fileURLToPath } from 'node:url';
import { renderTable } from './report.ts';

export type CpuProfile = Profiler.Profile;

/** Parts of Node that are listed separately. Its other functions count for their callers. */
const OF_NODE = /^node:(?:internal\/)?(http2|streams?|net|timers|stream_base_commons|events)/;

/** Sums profiles up: the time that each part of Strongroom and Node took itself, and with everything that it called. */
export class PartsOfTime {
  readonly #byFile: boolean;
  readonly #own = new Map<string, number>();
  readonly #all = new Map<string, number>();
  readonly #maps = new Map<string, SourceMap | undefined>();
  #calls = 0;

  /** @param byFile lists source files separately. */
  constructor(byFile: boolean) {
    this.#byFile = byFile;
  }

  /** @param spent processor time of the profiled thread, and the number of calls that it answered. */
  add(profile: CpuProfile, spent: { readonly microseconds: number; readonly calls: number }): void {
    const counts = new Map<number, number>();
    for (const id of profile.samples ?? []) counts.set(id, (counts.get(id) ?? 0) + 1);
    const isBusy = (node: Profiler.ProfileNode) => node.callFrame.functionName !== '(idle)';
    const busy = profile.nodes
      .filter(isBusy)
      .reduce((sum, { id }) => sum + (counts.get(id) ?? 0), 0);
    const sampled = spent.microseconds / busy;
    const byId = new Map(profile.nodes.map((node) => [node.id, node]));
    const visit = (id: number, caller: string, callers: ReadonlySet<string>) => {
      const node = byId.get(id);
      if (node === undefined || !isBusy(node)) return;
      const place = this.#locationOf(node.callFrame) ?? caller;
      const stack = callers.has(place) ? callers : new Set([...callers, place]);
      const took = (counts.get(id) ?? 0) * sampled;
      if (took > 0) {
        add(this.#own, place, took);
        for (const one of stack) add(this.#all, one, took);
      }
      for (const child of node.children ?? []) visit(child, place, stack);
    };
    const [root] = profile.nodes;
    if (root !== undefined) visit(root.id, 'node', new Set());
    this.#calls += spent.calls;
  }

  /** The time that each place took itself, for one call. */
  perCall(): ReadonlyMap<string, number> {
    return new Map([...this.#own].map(([place, us]) => [place, us / this.#calls]));
  }

  /** A table of the places that took most time, compared with another build. */
  told(most: number, other: PartsOfTime | undefined): string {
    const sides = other === undefined ? [this] : [this, other];
    const places = [...new Set(sides.flatMap((side) => [...side.#all.keys()]))];
    const weightOf = (place: string) =>
      Math.max(...sides.map((side) => (side.#own.get(place) ?? 0) / side.#calls));
    const sorted = places.sort((a, b) => weightOf(b) - weightOf(a)).slice(0, most);
    const row = (place: string) => [place, ...sides.flatMap((side) => side.#cellsOf(place))];
    const whole = sides.flatMap((side) => {
      const sum = [...side.#own.values()].reduce((total, own) => total + own, 0);
      return [(sum / side.#calls).toFixed(1), ''];
    });
    return renderTable([
      [
        'where',
        ...sides.flatMap((_, at) => [at === 0 ? 'us a call' : 'other build', 'with callees']),
      ],
      ['all', ...whole],
      ...sorted.map(row),
    ]);
  }

  #cellsOf(place: string): readonly string[] {
    const shown = (sums: ReadonlyMap<string, number>) =>
      ((sums.get(place) ?? 0) / this.#calls).toFixed(1);
    return [shown(this.#own), shown(this.#all)];
  }

  /** Undefined if it counts for the caller. */
  #locationOf({
    functionName,
    url,
    lineNumber,
    columnNumber,
  }: CpuProfile['nodes'][number]['callFrame']) {
    if (functionName === '(garbage collector)') return 'garbage collection';
    if (functionName === '(program)') return 'native code';
    const ofNode = OF_NODE.exec(url);
    if (ofNode !== null) return `node ${ofNode[1]}`;
    if (!url.startsWith('file:')) return undefined;
    const file = fileURLToPath(url);
    // The released build is in `node_modules/.cache`, which is no package.
    const packaged = /node_modules\/(?!\.cache\/)((?:@[^/]+\/)?[^/]+)/.exec(file);
    if (packaged !== null) return packaged[1];
    const source = this.#mapOf(file)?.findEntry(lineNumber, columnNumber);
    if (source === undefined || !('originalSource' in source)) return file;
    const original = normalize(join(file, '..', source.originalSource));
    const name = original.replace(/.*\/(?=src\/)/, '');
    return this.#byFile
      ? name
      : (/^src\/(?:(?:vault|plugins)\/\w+|lib\/(?:telemetry|wire)|\w+)/.exec(name)?.[0] ?? name);
  }

  #mapOf(file: string): SourceMap | undefined {
    if (!this.#maps.has(file)) {
      const map = `${file}.map`;
      const read = () => new SourceMap(JSON.parse(readFileSync(map, 'utf8')) as SourceMapPayload);
      this.#maps.set(file, existsSync(map) ? read() : undefined);
    }
    return this.#maps.get(file);
  }
}

function add(sums: Map<string, number>, name: string, amount: number): void {
  sums.set(name, (sums.get(name) ?? 0) + amount);
}

import { z } from 'zod';
import type { PrometheusOptions } from '../../src/cli/index.ts';
import { errorMessage, StrongroomError } from '../../src/lib/index.ts';
import { readText } from '../scenario/read-yaml.ts';

const REQUEST_MS = 20_000;
const SCRAPE_TIMEOUT_MS = 10_000;
/** Prometheus' default, for a server that has only scraped once. */
const SCRAPE_S = 60;
/** Alerts are read from this long before the run, to recognise those that were already active. */
const BEFORE_MS = 300_000;

/** An alerting rule as the server has loaded it, with the team's changes. */
export interface AlertRule {
  readonly name: string;
  readonly forMs: number;
  /** The lag above which the condition holds, or 0 if the rule is not about a lag. */
  readonly lagMs: number;
  readonly intervalMs: number;
  /** How much later than its condition and `for` an alert may fire, because of scraping and evaluation. */
  readonly slackMs: number;
}

/** A time during which an alert was pending or firing without a break. Times count from the start of the run. */
export interface AlertEpisode {
  readonly name: string;
  readonly activeAt: number;
  firedAt?: number;
  lastAt: number;
}

const ruleSchema = z.object({ name: z.string(), query: z.string(), duration: z.number() });
const rulesSchema = z.object({
  groups: z.array(z.object({ interval: z.number(), rules: z.array(ruleSchema) })),
});
const point = z.tuple([z.number(), z.string()]);
const matrixSchema = z.object({
  result: z.array(z.object({ metric: z.record(z.string(), z.string()), values: z.array(point) })),
});

/** Reads the rules and past alerts of one cluster from Prometheus' HTTP API. Errors have the code `cli.usage`. */
export class Prometheus {
  rules: readonly AlertRule[] = [];
  readonly #url: string;
  readonly #token: string | undefined;
  #cluster = '';

  private constructor(url: string, token: string | undefined) {
    this.#url = url.replace(/\/+$/, '');
    this.#token = token;
  }

  static async open({ url, tokenFile, cluster }: PrometheusOptions): Promise<Prometheus> {
    if (!/^https?:\/\/[^@?#]+$/i.test(url))
      throw unusable('write its address like http://HOST:9090, without a password or a query');
    const token = tokenFile === undefined ? undefined : (await readText(tokenFile, 'token')).trim();
    // The error of `fetch` would contain the token.
    if (token !== undefined && !/^[!-~]+$/.test(token))
      throw unusable(`${tokenFile} must contain one token and nothing else`);
    const server = new Prometheus(url, token);
    await server.#readRules(await server.#findCluster(cluster));
    return server;
  }

  /** @param nowMs returns the time since the start of the run. The clocks of the two machines need not agree. */
  async episodes(nowMs: () => number): Promise<readonly AlertEpisode[]> {
    const { result } = await this.#get('query?query=time()', z.object({ result: point }));
    const zeroMs = result[0] * 1_000 - nowMs();
    const names = this.rules.map(({ name }) => name.replace(/\W/g, '.')).join('|');
    const series = await this.#samples(`ALERTS{alertname=~"${names}"}`, nowMs() + BEFORE_MS);
    const points = series
      .filter(({ metric }) => (metric['cluster'] ?? this.#cluster) === this.#cluster)
      .flatMap(({ metric: { alertstate, ...labels }, values }) =>
        values.map(([seconds]) => ({ labels, alertstate, at: seconds * 1_000 - zeroMs })),
      );
    const episodes: AlertEpisode[] = [];
    const latest = new Map<string, AlertEpisode>();
    for (const { labels, alertstate, at } of points.sort((a, b) => a.at - b.at)) {
      const name = labels['alertname'] ?? '';
      const intervalMs = this.rules.find((rule) => rule.name === name)?.intervalMs ?? 0;
      let episode = latest.get(JSON.stringify(labels));
      // A busy server may skip an evaluation.
      if (episode === undefined || at - episode.lastAt > 2.5 * intervalMs) {
        episode = { name, activeAt: at, lastAt: at };
        episodes.push(episode);
        latest.set(JSON.stringify(labels), episode);
      }
      episode.lastAt = at;
      if (alertstate === 'firing') episode.firedAt ??= at;
    }
    return episodes;
  }

  /** Chooses the cluster's label, so that no alert of another cluster counts. @returns its scrape interval. */
  async #findCluster(wanted: string | undefined): Promise<number> {
    const series = await this.#samples('strongroom_raft_is_leader', BEFORE_MS);
    const labels = series.map(({ metric }) => metric['cluster'] ?? '');
    const [first, ...others] = new Set(labels);
    if (first === undefined) throw unusable('it has no recent metrics of Strongroom');
    if (wanted === undefined ? others.length > 0 : !labels.includes(wanted))
      throw unusable(
        `name the label "cluster" with --prometheus-cluster, one of ${JSON.stringify([first, ...others])}`,
      );
    this.#cluster = wanted ?? first;
    const gaps = series
      .filter((_, at) => labels[at] === this.#cluster)
      .flatMap(({ values }) => values.slice(1).map(([time], at) => time - (values[at]?.[0] ?? 0)))
      .sort((a, b) => a - b);
    return Math.round((gaps[gaps.length >> 1] ?? SCRAPE_S) * 1_000);
  }

  async #readRules(scrapeMs: number): Promise<void> {
    const { groups } = await this.#get('rules?type=alert', rulesSchema);
    this.rules = groups.flatMap(({ interval, rules }) =>
      rules
        .filter(({ name, query }) => /strongroom/i.test(`${name} ${query}`))
        .map(({ name, query, duration }) => ({
          name,
          forMs: duration * 1_000,
          lagMs: Number(/_lag_seconds[^>]*>=? ([\d.]+)/.exec(query)?.[1] ?? 0) * 1_000,
          intervalMs: interval * 1_000,
          // One evaluation makes the alert pending, and another one fires it.
          slackMs: scrapeMs + Math.min(scrapeMs, SCRAPE_TIMEOUT_MS) + 2 * interval * 1_000,
        })),
    );
  }

  async #samples(selector: string, lastMs: number) {
    const query = encodeURIComponent(`${selector}[${Math.ceil(lastMs / 1_000)}s]`);
    return (await this.#get(`query?query=${query}`, matrixSchema)).result;
  }

  async #get<Data>(path: string, schema: z.ZodType<Data>): Promise<Data> {
    const response = await fetch(`${this.#url}/api/v1/${path}`, {
      headers: this.#token === undefined ? {} : { authorization: `Bearer ${this.#token}` },
      signal: AbortSignal.timeout(REQUEST_MS),
    }).catch((error: Error) => {
      throw unusable(`${this.#url} does not respond (${errorMessage(error.cause ?? error)})`);
    });
    const body: unknown = await response.json().catch(() => undefined);
    if (!response.ok) throw unusable(`${this.#url} responds with status ${response.status}`);
    const parsed = z.object({ data: schema }).safeParse(body);
    if (!parsed.success) throw unusable(`${this.#url} does not have its API`);
    return parsed.data.data;
  }
}

const unusable = (why: string) =>
  new StrongroomError('cli.usage', `Cannot query Prometheus: ${why}`);

import { readFileSync } from 'node:fs';
import { isInLoopbackNetwork } from '../loopback-only.ts';
import { startDatabase } from './database.ts';
import { isIncidental, reasonFor, statusLine } from './deliberate.ts';
import { type Difference, differences } from './differences.ts';
import { Player, type Side } from './play.ts';
import type { Answer } from './send-request.ts';
import { requestText, type Step, type StepList } from './step.ts';

interface Plan {
  readonly lists: readonly StepList[];
  readonly showsAll: boolean;
}

const VALUE_MAX = 100;

/** Prints the differences between two servers, and a summary. A field counts once, however many responses have it. */
export async function compareServers(name: string, ours: Side, theirs: Side, plan: Plan) {
  const statuses = new Set<string>();
  const fields = new Set<string>();
  let requests = 0;
  let unexplained = 0;
  for await (const { about, step, found } of playLists(ours, theirs, plan.lists)) {
    requests++;
    for (const one of found)
      if (one.at === 'status') statuses.add(statusLine(step, one));
      else fields.add(one.at.replace(/^.*\./, ''));
    const open = found.filter((one) => reasonFor(step, one) === undefined);
    unexplained += open.length;
    const shown = plan.showsAll ? found : open;
    if (shown.length > 0) process.stdout.write(report(about, step, shown));
  }
  const counts = `${statuses.size} statuses and ${fields.size} fields differ`;
  process.stdout.write(
    `${name}: ${requests} requests, ${counts}, ${unexplained} without a reason\n`,
  );
  return { unexplained, statuses };
}

async function* playLists(ours: Side, theirs: Side, lists: readonly StepList[]) {
  await using database = lists.some(needsDatabase) ? await startDatabase() : undefined;
  for (const list of lists) {
    const { about, steps } = list;
    if (needsDatabase(list) && database === undefined) {
      process.stderr.write(`${about}: left out, because this machine has no PostgreSQL\n`);
      continue;
    }
    const node = new Player(ours, database?.ours);
    const reference = new Player(theirs, database?.theirs);
    for (const step of steps) {
      const blocked = blockedPackets();
      const [answer, other] = await Promise.all([node.play(step), reference.play(step)]);
      if (step === steps[0] && lacksPlugin(other)) {
        process.stderr.write(`${about}: left out, because the other server lacks this plug-in\n`);
        break;
      }
      // With --reference, nothing would stop such a request.
      if (blockedPackets() > blocked)
        throw new Error(`A server tried to leave loopback during ${step.line}`);
      const found = differences(answer, other).filter((one) => !isIncidental(step, one));
      yield { about, step, found };
    }
  }
}

const needsDatabase = ({ about }: StepList) => about.endsWith('databases');

/** OpenBao has no plug-ins for clouds built in. */
function lacksPlugin({ status, body }: Answer): boolean {
  return status === 400 && JSON.stringify(body ?? '').includes('plugin not found in the catalog');
}

function blockedPackets(): number {
  if (!isInLoopbackNetwork()) return 0;
  const [names = '', values = ''] = readFileSync('/proc/net/snmp', 'utf8').split('\n');
  return Number(values.split(' ')[names.split(' ').indexOf('OutNoRoutes')]);
}

function report(about: string, step: Step, found: readonly Difference[]): string {
  const rows = found.map((one) => {
    const why = reasonFor(step, one);
    const values = [one.ours, one.theirs].map((text) => text.slice(0, VALUE_MAX)).join(', there ');
    return `    ${one.at}: ${values}${why === undefined ? '' : ` (${why})`}\n`;
  });
  return `${about}: ${requestText(step)}\n${rows.join('')}`;
}

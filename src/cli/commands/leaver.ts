import type { Payload } from '../../lib/index.ts';
import type { ResponseOf } from '../../lib/wire/index.ts';
import { momentOf } from '../audit-queries/search-audits.ts';
import type { Cli } from '../cli.ts';
import type { CommandTable } from '../command-table.ts';
import { exitStatus } from '../errors/exit-status.ts';
import { usageError } from '../errors/usage.ts';
import { findExposure, rotateExposed } from '../offboarding/exposure.ts';
import { exposureText } from '../offboarding/exposure-text.ts';
import { outletsText } from '../offboarding/outlets-text.ts';
import { renderKeyValues, safeForTerminal } from '../output/table.ts';
import { durationText } from '../output/times.ts';

export const leaverCommand: CommandTable = {
  leaver: {
    about:
      'offboard a user: lock them out, revoke all their access, pause their syncs and hooks, and list the secrets that they read; without --yes, change nothing',
    args: { '<name>': "the entity's name or id, or the user's login name" },
    flags: {
      '--yes': 'confirm the offboarding',
      '--since <time>':
        'only list secrets read since a date, or a duration before now, such as 90d',
      '--rotate':
        'rotate the listed secrets that have a rotation (exit status 3: some are left to change by hand)',
    },
    run: leaver,
  },
};

type Held = ResponseOf<'leaver.get'> | ResponseOf<'leaver.end'>;

async function leaver(cli: Cli, name: string): Promise<number> {
  const { options } = cli;
  const sinceMs = momentOf(options.text('since'));
  const operation = options.flag('yes') ? 'leaver.end' : 'leaver.get';
  const response = await cli.call(operation, { name }, { disabled: true });
  // An entity that a login has created has a generated name, which nobody knows.
  const who = safeForTerminal(
    response.entityName.startsWith('entity_') ? name : response.entityName,
  );
  const isRotating = options.flag('rotate');
  if (isRotating && 'disabled' in response && !response.disabled)
    throw usageError(
      `Cannot rotate the secrets yet, because ${who} could read the new values: add --yes to offboard them first`,
    );
  // This part is printed first, because searching a large log takes a while.
  if (cli.format === 'table')
    cli.io.out(
      `${renderKeyValues(heldIn(response))}\n${'tookMs' in response ? done(who, response) : previewHeading(who, response)}${groupsNote(response)}${namesakesNote(response)}${outletsText(who, response)}\n`,
    );
  cli.warn(response);
  const found = await findExposure(cli, [response.entityId, ...response.mergedIds], sinceMs);
  const exposure = isRotating ? await rotateExposed(cli, found) : found;
  cli.print({
    document: { ...response, ...exposure },
    table: () => exposureText(exposure, { who, sinceMs, isRotating }),
  });
  const isDone =
    exposure.gaps.length === 0 && exposure.secretsRead.every(({ state }) => state === 'rotated');
  return isRotating && !isDone ? exitStatus.failedCheck : exitStatus.ok;
}

function heldIn({ tokens, leases, requests, secretIds, factors }: Held): Payload {
  return { tokens, leases, requests, secret_ids: secretIds, second_factors: factors };
}

function groupsNote({ groupsBelow }: Held): string {
  if (groupsBelow.length === 0) return '';
  return `This includes the rights from groups of other namespaces: ${groupsBelow.map(safeForTerminal).join(', ')}.\n`;
}

/** Names other namespaces that have a person of this name, because each has its own people. */
function namesakesNote({ namesakes }: Held): string {
  if (namesakes.length === 0) return '';
  return `Somebody can still log in with the same name in ${namesakes.map(safeForTerminal).join(', ')}. If that is the same person, offboard them there too, with --namespace.\n`;
}

function previewHeading(who: string, { disabled }: ResponseOf<'leaver.get'>): string {
  return disabled
    ? `${who} is already locked out. Add --yes to revoke what is left.\n`
    : `Offboarding ${who} would revoke all of this. Nothing was changed: add --yes to do it.\n`;
}

function done(who: string, response: ResponseOf<'leaver.end'>): string {
  const [shutOut, took] = [response.shutOutMs, response.tookMs].map(durationText);
  const left = response.leasesLeft;
  const end =
    left === 0
      ? `Everything was revoked after ${took}.`
      : `After ${took}, ${left} leases are not revoked yet: "lease list --stuck" shows why. Revocation is retried until it succeeds.`;
  return `${who} was locked out after ${shutOut}. ${end}\n`;
}

import type { SnapshotControls } from '../../calls/snapshot-controls.ts';
import type { DirectRoute, HttpCall } from '../http-call.ts';
import type { HttpResponse } from '../message.ts';
import { saveSnapshot } from '../streams/snapshots.ts';
import type { NodeFacts } from '../vault-api/seal.ts';
import { callOperation, logIn, reportingErrors } from './calls.ts';
import { FollowedChanges } from './changes.ts';
import { reportChecks } from './doctor.ts';
import { ConsoleFiles } from './files.ts';
import { NextResponses } from './next-responses.ts';
import { otherOrigins, reportServing } from './other-nodes.ts';
import { reportRights } from './rights.ts';
import { endingIdleSession, logOut, recordActivity, reportSession } from './session.ts';
import { comeBack, leave } from './single-sign-on.ts';
import { followBookmark } from './vault-bookmarks.ts';

/** The path to which identity providers redirect browsers, for logins to the console and to applications alike. */
const CALLBACK = '/ui/vault/auth/{path}/oidc/callback';

/**
 * Returns the routes of the console's files and of its pages' requests.
 * @param signIn other pages below "/ui/", which come first.
 * @param folder where the build has put the files.
 */
export function consoleRoutes(
  signIn: readonly DirectRoute[],
  folder: URL,
  facts: () => NodeFacts,
  snapshots: SnapshotControls | undefined,
): readonly DirectRoute[] {
  const files = new ConsoleFiles(folder);
  const callbacks = signIn.filter(({ template }) => template === CALLBACK);
  const page = withPageHeaders(({ parts }) => {
    const { clientAddresses } = facts();
    return files.page(
      clientAddresses === undefined ? [] : otherOrigins(clientAddresses, parts.request),
    );
  });
  return [
    // A login that began in the console returns to it, and any other to its application.
    ...callbacks.map((other) => ({
      ...other,
      respond: async (call: HttpCall) => (await comeBack(call)) ?? (await other.respond(call)),
    })),
    ...signIn.filter((route) => !callbacks.includes(route)),
    apiRoute('/ui/api/call/console.settings', async (call) =>
      (await import('./settings/describe-settings.ts')).describeSettings(call),
    ),
    { ...apiRoute('/ui/api/call/{operation}', callOperation), wraps: true },
    {
      ...apiRoute('/ui/api/next/{operation}', new NextResponses().answer),
      isStream: true,
      awaitsEvents: true,
    },
    apiRoute('/ui/api/login/{operation}', logIn),
    {
      ...apiRoute('/ui/api/changes', new FollowedChanges().follow),
      isStream: true,
      awaitsEvents: true,
    },
    apiRoute('/ui/api/rights', reportRights),
    apiRoute('/ui/api/session', reportSession),
    apiRoute('/ui/api/active', recordActivity),
    apiRoute('/ui/api/leave', leave),
    apiRoute('/ui/api/logout', logOut),
    { ...apiRoute('/ui/api/doctor', reportChecks), isStream: true },
    ...(snapshots === undefined ? [] : [snapshotRoute(snapshots)]),
    {
      verb: 'read',
      template: '/ui/files/{name}',
      respond: withPageHeaders((call) => files.file(call)),
    },
    { verb: 'read', template: '/ui/serves', respond: (call) => reportServing(call, facts()) },
    { verb: 'read', template: '/ui', respond: async () => TO_CONSOLE },
    { verb: 'read', template: '/ui/', respond: page },
    { verb: 'read', template: '/ui/vault', respond: followBookmark },
    { verb: 'read', template: '/ui/vault/{path}', respond: followBookmark },
    { verb: 'read', template: '/ui/{path}', respond: page },
  ];
}

export const TO_CONSOLE: HttpResponse = { status: 307, headers: { location: '/ui/' } };

function apiRoute(template: string, respond: DirectRoute['respond']): DirectRoute {
  return { verb: 'write', template, respond: endingIdleSession(respond) };
}

function snapshotRoute(snapshots: SnapshotControls): DirectRoute {
  const respond = (call: HttpCall) => reportingErrors(() => saveSnapshot(call, snapshots));
  return { ...apiRoute('/ui/api/snapshot', respond), isStream: true };
}

/** Adds the headers that operators have configured for pages. The console's own headers take precedence. */
function withPageHeaders(answer: (call: HttpCall) => HttpResponse): DirectRoute['respond'] {
  return async (call) => {
    const { status, headers, body } = answer(call);
    const added = call.parts.runner.parts.vault.pageHeaders();
    return { status, headers: { ...added, ...headers }, ...(body === undefined ? {} : { body }) };
  };
}

import { StrongroomError, sleep, waitingClock } from '../../lib/index.ts';
import { sendOutside } from '../../outbound/egress/index.ts';
import { anywhere } from '../../outbound/reach/index.ts';

type Environment = Readonly<Record<string, string | undefined>>;

/** Audience of the tokens that this program requests. Roles name it in `bound_audiences`. */
const AUDIENCE = 'strongroom';
/** Variables with the tokens of GitLab jobs, as named in `id_tokens`. */
const variables = ['STRONGROOM_ID_TOKEN', 'VAULT_ID_TOKEN'];
const RESPONSE_MS = 10_000;
const TRIES = 3;
const PAUSE_MS = 500;

/** Whether this job can prove its identity. */
export function hasJobIdentity(env: Environment): boolean {
  return isGitHub(env) || variables.some((name) => (env[name] ?? '') !== '');
}

/**
 * The token that identifies a CI job, signed by the CI provider.
 *
 * @returns undefined outside of a CI job.
 * @throws StrongroomError
 */
export async function jobIdentity(
  env: Environment,
  audience: string = AUDIENCE,
): Promise<string | undefined> {
  for (const name of variables) {
    const token = env[name]?.trim();
    if (token !== undefined && token !== '') return token;
  }
  if (isGitHub(env)) return await fromGitHub(env, audience);
  if (env['GITHUB_ACTIONS'] !== 'true') return undefined;
  throw new StrongroomError(
    'cli.usage',
    'Cannot identify this job: GitHub provides no identity token; add "id-token: write" to its permissions',
  );
}

function isGitHub(env: Environment): boolean {
  return (env['ACTIONS_ID_TOKEN_REQUEST_URL'] ?? '') !== '';
}

async function fromGitHub(env: Environment, audience: string): Promise<string> {
  const text = env['ACTIONS_ID_TOKEN_REQUEST_URL'] ?? '';
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (url === undefined || !isConfidential(url))
    throw refused('ACTIONS_ID_TOKEN_REQUEST_URL is not an https:// address');
  url.searchParams.set('audience', audience);
  const authorization = `Bearer ${env['ACTIONS_ID_TOKEN_REQUEST_TOKEN'] ?? ''}`;
  let why = '';
  for (let tries = 0; tries < TRIES; tries++) {
    await sleep(waitingClock, tries * PAUSE_MS);
    try {
      const { status, bytes } = await sendOutside(url, {
        reach: anywhere,
        headers: { authorization, accept: 'application/json' },
        signal: AbortSignal.timeout(RESPONSE_MS),
      });
      if (status === 200) return tokenIn(bytes);
      why = `status ${status}`;
      // A retry would fail as well.
      if (status < 500 && status !== 429) break;
    } catch (error) {
      if (error instanceof StrongroomError) throw error;
      why = 'no response';
    }
  }
  throw refused(why);
}

/** Whether a URL is safe for a token: HTTPS, or this machine, where self-hosted runners may have a helper. */
function isConfidential({ protocol, hostname }: URL): boolean {
  return (
    protocol === 'https:' ||
    (protocol === 'http:' && /^(?:127(?:\.\d{1,3}){3}|localhost)$/.test(hostname))
  );
}

function tokenIn(bytes: Uint8Array): string {
  try {
    const { value } = JSON.parse(Buffer.from(bytes).toString()) as { readonly value?: unknown };
    if (typeof value === 'string' && value !== '') return value;
  } catch {
    // Invalid JSON is reported below.
  }
  throw refused('the response has no token');
}

function refused(why: string): StrongroomError {
  return new StrongroomError(
    'client.unreachable',
    `Cannot get the identity of this job from GitHub: ${why}`,
  );
}

import { type RouteCall, route } from '../route.ts';

const PATH = 'sys/config/auditing/request-headers';

/** Routes that configure which request headers are recorded in the audit log. */
export const auditedHeaderRoutes = [
  route('read', PATH, async (c) => ({ data: { headers: await headers(c) }, isDoubled: true })),
  route('read', `${PATH}/{name}`, async (c) => {
    const { name = '' } = c.path;
    const [found = {}] = Object.values(await headers(c, name));
    // The result is keyed by the header name as the client wrote it, because clients look it up that way.
    return { data: { [name]: found }, isDoubled: true };
  }),
];

async function headers(c: RouteCall, only = '') {
  const response = await c.invoke('audit.headers', { name: only });
  const found = response.headers ?? [];
  return Object.fromEntries(found.map(({ name = '', hmac }) => [name, { hmac }]));
}

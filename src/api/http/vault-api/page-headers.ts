import { route } from '../route.ts';

const PATH = 'sys/config/ui/headers';

/** Additional headers for pages that browsers show, outside the API. */
export const pageHeaderRoutes = [
  route('list', PATH, async (c) => {
    const { headers } = await c.invoke('cluster.pageHeaders');
    const found = headers ?? [];
    return { data: { keys: found.map(({ name }) => name) } };
  }),
  route('read', `${PATH}/{name}`, async (c) => {
    const header = await c.invoke('cluster.pageHeader', { name: c.path['name'] });
    const values = header.values ?? [];
    const [first] = values;
    if (first === undefined) return undefined;
    const data = c.query.flag('multivalue') === true ? { values } : { value: first };
    return { data, isDoubled: true };
  }),
];

import { invalidRequest } from '../../../lib/index.ts';
import {
  defineOperation,
  type MessageSpec,
  message,
  type Operation,
  type Plugin,
  revision,
  steeringFields,
} from '../../../vault/index.ts';
import { pageHeaders } from './page-headers.ts';

const PATH = 'sys/config/ui/headers';
const VALUES_MAX = 16;
/** These headers describe the response itself, so only the server can set them correctly. */
const OWN =
  /^(?:content-(?:type|length|encoding)|transfer-encoding|connection|proxy-connection|keep-alive|upgrade|trailer|te|http2-settings|x-vault-.*|x-strongroom-.*)$/i;

const name = { type: 'string', max: 128, about: 'Name of the header' } as const;
const values = {
  type: { list: 'string' },
  max: VALUES_MAX,
  about: 'The values of the header',
} as const;
const header = message('PageHeader', { name, values });
const listResponse = {
  revision,
  headers: { type: { list: { message: header } }, about: 'Sorted by name' },
} as const satisfies MessageSpec;
const change = message('PageHeaderChangeResponse', { revision });

/** Sets the headers that browsers receive with web pages. */
export function pageHeaderPlugin(): Plugin {
  return {
    kind: 'system',
    type: 'cluster',
    about: 'Headers for web pages outside the API.',
    forms: { setPageHeader: { title: 'Console header' } },
    operations: pageOperations(),
  };
}

function pageOperations(): readonly Operation[] {
  const shared = { needsSudo: () => true, rootNamespaceOnly: true } as const;
  return [
    defineOperation({
      ...shared,
      name: 'cluster.pageHeaders',
      summary: 'Lists the headers for web pages outside the API',
      pathTemplate: PATH,
      capability: 'list',
      request: {},
      response: listResponse,
      run: {
        kind: 'read',
        handle: ({ storage }) => ({
          headers: [...pageHeaders.all(storage)].sort((a, b) => (a.name < b.name ? -1 : 1)),
        }),
      },
    }),
    defineOperation({
      ...shared,
      name: 'cluster.pageHeader',
      summary: 'Shows a header for web pages outside the API',
      pathTemplate: `${PATH}/{name}`,
      capability: 'read',
      request: { name },
      response: { revision, values },
      run: {
        kind: 'read',
        handle: ({ storage }, { name: wanted }) => ({
          values: pageHeaders.find(storage, wanted)?.values ?? [],
        }),
      },
    }),
    defineOperation({
      ...shared,
      name: 'cluster.setPageHeader',
      summary: 'Sets a header for web pages outside the API',
      pathTemplate: `${PATH}/{name}`,
      capability: 'update',
      setting: {
        targetOf({ storage }, request) {
          const found = pageHeaders.find(storage, String(request['name']));
          return found && { name: found.name };
        },
      },
      request: { name, values },
      response: change,
      run: {
        kind: 'write',
        handle({ storage }, request) {
          if (OWN.test(request.name)) throw invalidRequest('this header cannot be set');
          if (request.values.length === 0)
            throw invalidRequest('header must have at least one value');
          // Other characters could start another header.
          if (!request.values.every((value) => /^[\x20-\x7e]{1,2048}$/.test(value)))
            throw invalidRequest('each value must have 1 to 2048 printable ASCII characters');
          pageHeaders.put(storage, { name: request.name, values: request.values });
          return {};
        },
      },
    }),
    defineOperation({
      ...shared,
      name: 'cluster.deletePageHeader',
      summary: 'Removes a header from web pages outside the API',
      pathTemplate: `${PATH}/{name}`,
      capability: 'delete',
      request: { name, ...steeringFields },
      response: change,
      run: {
        kind: 'write',
        handle({ storage }, request) {
          pageHeaders.delete(storage, request.name);
          return {};
        },
      },
    }),
  ];
}

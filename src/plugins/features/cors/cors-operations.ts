import { invalidRequest } from '../../../lib/index.ts';
import {
  ClusterSetting,
  type MessageSpec,
  message,
  type Operation,
  type Plugin,
  revision,
} from '../../../vault/index.ts';
import { type CorsRecord, corsSetting, STANDARD_HEADERS } from './cors-record.ts';

const LIST_MAX = 100;
const text = { type: { list: 'string' }, max: LIST_MAX } as const;
const settings = {
  allowedOrigins: { ...text, about: 'Allowed origins, such as "https://ops.example"; "*": all' },
  allowedHeaders: { ...text, about: 'Additional headers that pages may send' },
} as const;
const change = message('CorsChangeResponse', { revision });
const getResponse = {
  revision,
  enabled: { type: 'bool', about: 'Whether pages of other sites may send requests' },
  ...settings,
} as const satisfies MessageSpec;

/** `cors.*`: configures which sites may call the API from a browser. */
export function corsPlugin(): Plugin {
  return {
    kind: 'system',
    type: 'cors',
    about: 'Web sites whose pages may call the API from a browser (CORS).',
    forms: { set: { title: 'Cross-origin requests' } },
    operations: corsOperations(),
  };
}

function corsOperations(): readonly Operation[] {
  const config = new ClusterSetting(corsSetting, {
    type: 'cors',
    what: '',
    path: 'sys/config/cors',
    needsSudo: true,
    request: message('CorsRequest', {}),
    answers: { put: change, delete: change },
  });
  return [
    config.show('Shows the web sites that may call the API', getResponse, describe, {
      responseForm: 'twice',
    }),
    config.put({
      name: 'set',
      summary: 'Allows requests from web pages of these sites only',
      setting: {
        targetOf: ({ storage }) => corsSetting.read(storage) && {},
        writtenAs: ({ allowedHeaders = [] }) => ({
          allowedHeaders: [allowedHeaders].flat().slice(STANDARD_HEADERS.length),
        }),
      },
      requestFields: settings,
      ignoresStored: true,
      changed(_, { allowedOrigins, allowedHeaders }) {
        checkOrigins(allowedOrigins);
        if (!allowedHeaders.every((header) => /^[\w-]{1,128}$/.test(header)))
          throw invalidRequest('header names may only contain letters, digits and dashes');
        const own: ReadonlySet<string> = new Set<string>(STANDARD_HEADERS);
        const headers = allowedHeaders.filter((header) => !own.has(header));
        return { origins: allowedOrigins, headers };
      },
    }),
    config.remove('Forbids requests from web pages of other sites'),
  ];
}

function describe(record: CorsRecord | undefined) {
  if (record === undefined) return { enabled: false };
  const allowedHeaders = [...STANDARD_HEADERS, ...record.headers];
  return { enabled: true, allowedOrigins: record.origins, allowedHeaders };
}

/** @throws StrongroomError `request.invalid` */
function checkOrigins(origins: readonly string[]): void {
  if (origins.length === 0)
    throw invalidRequest('at least one origin or the wildcard must be provided');
  if (origins.includes('*')) {
    if (origins.length > 1)
      throw invalidRequest(
        'to allow all origins the "*" must be the only value for allowed_origins',
      );
    return;
  }
  // Browsers send exactly this form, so any other text would never match.
  if (!origins.every((origin) => /^https?:\/\/[^\s/?#]{1,253}$/.test(origin)))
    throw invalidRequest('an origin must be a scheme with a host, such as "https://ops.example"');
}

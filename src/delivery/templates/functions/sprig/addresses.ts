import { type Functions, GoMap, goFunction } from '../../../../formats/go-template/index.ts';

const PARTS =
  /^(?:([a-z][a-z\d+.-]*):)?(?:\/\/(?:([^/?#]*)@)?([^/?#]*))?([^?#]*)(?:\?([^#]*))?(?:#(.*))?$/is;

const HOST = /^(?:\[[^\]]*\]|[^ \\^`{|}:[]*)(?::\d*)?$/;
const USER = /^[\w.:~!$&'()*+,;=%@-]*$/;

export const sprigAddresses: Functions = {
  urlParse: goFunction(['text'], (text) => {
    const [, scheme = '', userinfo = '', host = '', path = '', query = '', fragment = ''] =
      PARTS.exec(text) ?? [];
    // Otherwise a part of a password with a "/" or "#" would be taken for the host.
    const isValid =
      HOST.test(host) &&
      USER.test(userinfo) &&
      !/[^ -~\u0080-\uffff]/.test(text.replace(/#.*/s, '')) &&
      (scheme !== '' || !/^[^/]*:/.test(path));
    if (!isValid) throw new TypeError('the text is not a valid URL');
    const isOpaque = scheme !== '' && host === '' && path !== '' && !path.startsWith('/');
    return new GoMap(
      Object.entries({
        scheme: scheme.toLowerCase(),
        host,
        hostname: host.replace(/:\d*$/, '').replace(/^\[(.*)\]$/, '$1'),
        path: isOpaque ? '' : decoded(path),
        query,
        opaque: isOpaque ? path : '',
        fragment: decoded(fragment),
        userinfo,
      }),
    );
  }),
  urlJoin: goFunction(['map'], (map) => {
    const part = (name: string) => {
      const value = map.get(name) ?? '';
      if (typeof value === 'string') return value;
      throw new TypeError(`"${name}" must be a string`);
    };
    const [scheme, host, path, opaque] = ['scheme', 'host', 'path', 'opaque'].map(part);
    const user = part('userinfo');
    const address =
      opaque !== ''
        ? opaque
        : `${host !== '' || user !== '' ? `//${user === '' ? '' : `${user}@`}${host}` : ''}${
            host !== '' && path !== '' && path?.startsWith('/') === false ? '/' : ''
          }${encoded(path ?? '', /[!'()*?#]/g)}`;
    return [
      scheme === '' ? '' : `${scheme}:`,
      address,
      part('query') === '' ? '' : `?${part('query')}`,
      part('fragment') === '' ? '' : `#${encoded(part('fragment'), /['#]/g)}`,
    ].join('');
  }),
};

/** @param more the signs that `encodeURI` leaves, although Go escapes them in this part. */
function encoded(text: string, more: RegExp): string {
  return encodeURI(text).replace(
    more,
    (sign) => `%${sign.charCodeAt(0).toString(16).toUpperCase()}`,
  );
}

function decoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    throw new TypeError('the text is not a valid URL');
  }
}

export { ListingSocket } from './list-verb.ts';
export { type ProxiedRequest, proxiedRequest } from './proxied-request.ts';
export { bodyOf } from './request-body.ts';
export { sendFailure, sendJson, sendResponse } from './send-response.ts';
export { refuseWebPage } from './web-page.ts';

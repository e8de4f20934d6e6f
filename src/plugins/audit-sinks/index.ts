export { compressRotated } from './file/compress-rotated.ts';
export { type FileSink, type FileSinkOptions, openFileSink } from './file/file-sink.ts';
export { rotatedFiles } from './file/rotated-files.ts';
export { type AuditQuery, type FoundRecord, searchAudit } from './search/search-audit.ts';
export { httpReceiver, sendByPost } from './ship/http-receiver.ts';
export { type Receiver, type ReceiverAddress, undelivered } from './ship/receiver.ts';
export { type SentMark, Shipper, type ShipperOptions } from './ship/shipper.ts';
export { stdoutReceiver } from './ship/stdout-receiver.ts';
export { socketReceiver, syslogReceiver } from './ship/stream-receiver.ts';
export { describeProblem, describeProblems } from './verify/audit-problem.ts';
export { oldestFirst } from './verify/oldest-first.ts';
export { type AuditHead, type SignedHead, signHead, verifyHead } from './verify/signed-head.ts';
export {
  type VerifyOptions,
  verifyAuditFiles,
} from './verify/verify-audit-file.ts';

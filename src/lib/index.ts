export type { Branded } from './brand.ts';
export { bytesOfBase64 } from './bytes/base64.ts';
export { ByteReader, CodecError, NewerFormatError, readU32, readU64 } from './bytes/byte-reader.ts';
export { ByteSlab } from './bytes/byte-slab.ts';
export { ByteWriter, writeU64 } from './bytes/byte-writer.ts';
export {
  asBuffer,
  compareBytes,
  concatBytes,
  equalBytes,
  fromHex,
  hex,
  latin1Text,
  lengthPrefixed,
  SecretBytes,
  sha256,
  utf8Bytes,
  utf8Text,
} from './bytes/bytes.ts';
export { type DerValue, derInside, derValueAt, derValues } from './bytes/der.ts';
export { correctFlippedBit, crcPolynomials, isWithinOneBit } from './bytes/flipped-bit.ts';
export { encodeFields, ProtoFields, readVarint } from './bytes/proto-fields.ts';
export { decodeSnappyBlock } from './bytes/snappy-block.ts';
export { type BudgetedCache, memoryBudget } from './collections/memory-budget.ts';
export { NumberMap } from './collections/number-map.ts';
export { oldestKeys } from './collections/oldest-keys.ts';
export { partitionPoint } from './collections/partition-point.ts';
export { RecentCache } from './collections/recent-cache.ts';
export { guessCosts } from './credentials/guess-costs.ts';
export { isInvalidToken, type Life, Lifetime, type LifetimePorts } from './credentials/lifetime.ts';
export {
  type CodeForm,
  codeOfStep,
  stepOfCode,
} from './credentials/one-time-password.ts';
export { isShare, shareIn } from './credentials/share-text.ts';
export { signedClaims } from './credentials/signed-claims.ts';
export { checkLetters, hasTokenCheck, writeCheck } from './credentials/token-check.ts';
export {
  type HeldToken,
  type IssuedToken,
  isSameToken,
  type LeaseTokens,
  TokenKeeper,
} from './credentials/token-keeper.ts';
export { errorMessage } from './errors/error-message.ts';
export { type ErrorCode, errorTable, RESTORING_REFUSAL } from './errors/error-table.ts';
export { InvariantError, invariant, unreachable } from './errors/invariant.ts';
export { afterUnknownOutcome, afterWrite, mayBeApplied, uncertainCode } from './errors/outcome.ts';
export { type ReportedFailure, reportedError } from './errors/reported-failure.ts';
export {
  ANY_CODE,
  type ErrorDetails,
  hasCode,
  invalidRequest,
  rethrowUnless,
  StrongroomError,
} from './errors/strongroom-error.ts';
export type { ErrorTraits } from './errors/traits.ts';
export { blankFault, readCaFile, refuseEmptyCa } from './files/blank-file.ts';
export { isOpenToOthers } from './files/file-readers.ts';
export { homePath } from './files/home-path.ts';
export { takeProcessLock } from './files/process-lock.ts';
export { isReadFault, readAroundFaults } from './files/read-around-faults.ts';
export {
  SYNCED_WRITES,
  SYNCS_BY_WRITE,
  syncFolder,
  writeAtomically,
} from './files/synced-files.ts';
export {
  type Consistency,
  consistencyHeader,
  consistencyIn,
  formatConsistency,
  parseConsistency,
  type StateAge,
} from './freshness/consistency.ts';
export { lacksMostChanges } from './freshness/lacks-most-changes.ts';
export {
  type Notice,
  noticeIn,
  type OnNotice,
  outageAgeMs,
  reportNotice,
} from './freshness/notice.ts';
export { Late } from './late.ts';
export {
  addressGroup,
  addressGroupOfPeer,
  addressShare,
  reportedAddress,
  requireSeen,
} from './network/address-group.ts';
export { answerHalfOpen } from './network/answer-half-open.ts';
export {
  type ConnectFailure,
  connectFailureIn,
  whyLost,
  whyNoResponse,
} from './network/connect-failure.ts';
export {
  GRPC_PREFIX_BYTES,
  grpcFrame,
  grpcMessageLength,
  isOneGrpcFrame,
} from './network/grpc-frame.ts';
export {
  asciiHost,
  canonicalHost,
  isLoopback,
  readEmail,
  readHostName,
  readUri,
} from './network/host-name.ts';
export {
  addressText,
  canonicalAddress,
  readAddress,
  withBrackets,
  withoutBrackets,
} from './network/ip-address.ts';
export {
  addressOfPeer,
  canonicalNetwork,
  isNetwork,
  Networks,
  type OwnIdentity,
  type Reach,
  readNetwork,
} from './network/networks.ts';
export { type OnBack, ReachabilityProbes } from './network/reachability-probes.ts';
export { readBody, responseBytes, responseText } from './network/read-body.ts';
export { grpcServerName, serverNameOf, serverNameOptions } from './network/server-name.ts';
export { isStoreAddress } from './network/store-address.ts';
export { addressUnavailable, splitAddress, TcpPort } from './network/tcp-port.ts';
export { CaFile, caOption, caText, readCaFolder, type TrustedCa } from './network/trusted-ca.ts';
export { forkedPids, forkProgram } from './program/fork-program.ts';
export {
  allowUnpackingIn,
  levelDbPatch,
  loadLevelDb,
  loadNative,
  nativeFault,
} from './program/native-code.ts';
export { POD_ACCOUNT, podApiServer } from './program/pod-account.ts';
export {
  type ChildProgram,
  childProgram,
  isExecutable,
  listProgramFolder,
  packageFolder,
  programFile,
  readProgramFile,
} from './program/program-files.ts';
export {
  programVersion,
  sourceCommit,
  sourceDateMs,
  VAULT_CURRENT,
  VAULT_SPOKEN,
  vaultVersion,
  versionInVaultVersion,
} from './program/program-version.ts';
export {
  FORMAT_MIN,
  isTooOld,
  RELEASES,
  requireRecentNode,
  tooOldReason,
  VERSION_HEADER,
} from './program/releases.ts';
export { newUuid, type Random, randomLetters, SeededRandom, SystemRandom } from './random.ts';
export {
  asAbortSignal,
  type Cancellation,
  CancelSource,
  LinkedCancel,
  throwIfAborted,
} from './scheduling/cancellation.ts';
export { CryptoThreads, rsaThread } from './scheduling/crypto-threads.ts';
export { type Deferred, deferred } from './scheduling/deferred.ts';
export { FairQueue, type Requester } from './scheduling/fair-queue.ts';
export { inTurns } from './scheduling/in-turns.ts';
export { KeyedMutex } from './scheduling/keyed-mutex.ts';
export { Pacer, restMsFor } from './scheduling/pacer.ts';
export { RequestPace } from './scheduling/request-pace.ts';
export { Semaphore } from './scheduling/semaphore.ts';
export { SharedLimit } from './scheduling/shared-limit.ts';
export { burstDelayOf, noteRequestOf } from './scheduling/tenant-pace.ts';
export {
  atOnce,
  eachInSteps,
  inSlices,
  mapInSteps,
  nextSlice,
  type Steps,
  sliceCount,
  slicePacer,
} from './scheduling/time-slices.ts';
export { booleanIn, isTrue } from './text/boolean-text.ts';
export { faultOfConsumer } from './text/consumer-name.ts';
export {
  idText,
  LongNumber,
  parseExactly,
  parseExactlyInSteps,
  parseIds,
  plainNumber,
  stringifyExactly,
} from './text/exact-json.ts';
export { isLike } from './text/glob.ts';
export { integerIn } from './text/integer-text.ts';
export { jsonFault } from './text/json-fault.ts';
export { JSON_STRING, scanJson } from './text/json-scanner.ts';
export { namedSome } from './text/named-some.ts';
export { editDistance, nearestWord, unknownWord } from './text/nearest-word.ts';
export { isPayload, jsonObjectIn, type Payload } from './text/payload.ts';
export { faultOfName } from './text/plain-name.ts';
export { safeForTerminal } from './text/safe-for-terminal.ts';
export {
  encodingFault,
  encodingOf,
  plainLines,
  savedLines,
  savedText,
  typedLine,
} from './text/saved-text.ts';
export { schemaFault } from './text/schema-fault.ts';
export { shellWord } from './text/shell-word.ts';
export { spacingFault } from './text/spacing-fault.ts';
export { type Backoff, backoffMs, spreadBackoffMs } from './time/backoff.ts';
export {
  type Clock,
  type ClockJump,
  earliestMs,
  latestMs,
  systemClock,
  type Timer,
  type UndecidedJump,
  waitingClock,
} from './time/clock.ts';
export {
  DAY_MS,
  durationMs,
  exactDurationText,
  goDuration,
  sumOfUnitsMs,
  vaultDuration,
} from './time/duration.ts';
export { sleep, sleepAcrossSuspend } from './time/sleep.ts';
export { withTimeout } from './time/time-limit.ts';
export { durationText, timeText } from './time/time-text.ts';

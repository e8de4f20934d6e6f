export {
  addressGroup,
  addressGroupOfPeer,
  addressShare,
  reportedAddress,
  requireSeen,
} from './address-group.ts';
export { answerHalfOpen } from './answer-half-open.ts';
export { type Backoff, backoffMs, spreadBackoffMs } from './backoff.ts';
export { bytesOfBase64 } from './base64.ts';
export { blankFault, readCaFile, refuseEmptyCa } from './blank-file.ts';
export { booleanIn, isTrue } from './boolean-text.ts';
export type { Branded } from './brand.ts';
export { ByteReader, CodecError, NewerFormatError, readU32, readU64 } from './byte-reader.ts';
export { ByteSlab } from './byte-slab.ts';
export { ByteWriter, writeU64 } from './byte-writer.ts';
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
} from './bytes.ts';
export {
  asAbortSignal,
  type Cancellation,
  CancelSource,
  LinkedCancel,
  throwIfAborted,
} from './cancellation.ts';
export {
  type Clock,
  type ClockJump,
  earliestMs,
  latestMs,
  systemClock,
  type Timer,
  type UndecidedJump,
  waitingClock,
} from './clock.ts';
export {
  type ConnectFailure,
  connectFailureIn,
  whyLost,
  whyNoResponse,
} from './connect-failure.ts';
export {
  type Consistency,
  consistencyHeader,
  consistencyIn,
  formatConsistency,
  parseConsistency,
  type StateAge,
} from './consistency.ts';
export { faultOfConsumer } from './consumer-name.ts';
export { CryptoThreads, rsaThread } from './crypto-threads.ts';
export { type Deferred, deferred } from './deferred.ts';
export { type DerValue, derInside, derValueAt, derValues } from './der.ts';
export {
  DAY_MS,
  durationMs,
  exactDurationText,
  goDuration,
  sumOfUnitsMs,
  vaultDuration,
} from './duration.ts';
export { errorMessage } from './errors/error-message.ts';
export { type ErrorCode, errorTable, RESTORING_REFUSAL } from './errors/error-table.ts';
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
export {
  idText,
  LongNumber,
  parseExactly,
  parseExactlyInSteps,
  parseIds,
  plainNumber,
  stringifyExactly,
} from './exact-json.ts';
export { FairQueue, type Requester } from './fair-queue.ts';
export { isOpenToOthers } from './file-readers.ts';
export { correctFlippedBit, crcPolynomials, isWithinOneBit } from './flipped-bit.ts';
export { forkedPids, forkProgram } from './fork-program.ts';
export { isLike } from './glob.ts';
export { GRPC_PREFIX_BYTES, grpcFrame, grpcMessageLength, isOneGrpcFrame } from './grpc-frame.ts';
export { guessCosts } from './guess-costs.ts';
export { homePath } from './home-path.ts';
export { inTurns } from './in-turns.ts';
export { InvariantError, invariant, unreachable } from './invariant.ts';
export { jsonFault } from './json-fault.ts';
export { JSON_STRING, scanJson } from './json-scanner.ts';
export { KeyedMutex } from './keyed-mutex.ts';
export { lacksMostChanges } from './lacks-most-changes.ts';
export { Late } from './late.ts';
export { isInvalidToken, type Life, Lifetime, type LifetimePorts } from './lifetime.ts';
export { type BudgetedCache, memoryBudget } from './memory-budget.ts';
export { namedSome } from './named-some.ts';
export {
  allowUnpackingIn,
  levelDbPatch,
  loadLevelDb,
  loadNative,
  nativeFault,
} from './native-code.ts';
export { editDistance, nearestWord, unknownWord } from './nearest-word.ts';
export { addressOfPeer, isNetwork, Networks, type OwnIdentity, type Reach } from './networks.ts';
export { type Notice, noticeIn, type OnNotice, outageAgeMs, reportNotice } from './notice.ts';
export { NumberMap } from './number-map.ts';
export { oldestKeys } from './oldest-keys.ts';
export {
  type CodeForm,
  codeOfStep,
  stepOfCode,
} from './one-time-password.ts';
export { Pacer, restMsFor } from './pacer.ts';
export { partitionPoint } from './partition-point.ts';
export { isPayload, jsonObjectIn, type Payload } from './payload.ts';
export { faultOfName } from './plain-name.ts';
export { POD_ACCOUNT, podApiServer } from './pod-account.ts';
export { takeProcessLock } from './process-lock.ts';
export {
  type ChildProgram,
  childProgram,
  isExecutable,
  listProgramFolder,
  packageFolder,
  programFile,
  readProgramFile,
} from './program-files.ts';
export {
  programVersion,
  sourceCommit,
  sourceDateMs,
  VAULT_CURRENT,
  VAULT_SPOKEN,
  vaultVersion,
  versionInVaultVersion,
} from './program-version.ts';
export { encodeFields, ProtoFields, readVarint } from './proto-fields.ts';
export { newUuid, type Random, randomLetters, SeededRandom, SystemRandom } from './random.ts';
export { type OnBack, ReachabilityProbes } from './reachability-probes.ts';
export { isReadFault, readAroundFaults } from './read-around-faults.ts';
export { readBody, responseBytes, responseText } from './read-body.ts';
export { RecentCache } from './recent-cache.ts';
export {
  FORMAT_MIN,
  isTooOld,
  RELEASES,
  requireRecentNode,
  tooOldReason,
  VERSION_HEADER,
} from './releases.ts';
export { RequestPace } from './request-pace.ts';
export { safeForTerminal } from './safe-for-terminal.ts';
export {
  encodingFault,
  encodingOf,
  plainLines,
  savedLines,
  savedText,
  typedLine,
} from './saved-text.ts';
export { schemaFault } from './schema-fault.ts';
export { Semaphore } from './semaphore.ts';
export { isShare, shareIn } from './share-text.ts';
export { SharedLimit } from './shared-limit.ts';
export { shellWord } from './shell-word.ts';
export { signedClaims } from './signed-claims.ts';
export { sleep, sleepAcrossSuspend } from './sleep.ts';
export { decodeSnappyBlock } from './snappy-block.ts';
export { spacingFault } from './spacing-fault.ts';
export { isStoreAddress } from './store-address.ts';
export { SYNCED_WRITES, SYNCS_BY_WRITE, syncFolder, writeAtomically } from './synced-files.ts';
export { addressUnavailable, splitAddress, TcpPort } from './tcp-port.ts';
export { burstDelayOf, noteRequestOf } from './tenant-pace.ts';
export { withTimeout } from './time-limit.ts';
export {
  atOnce,
  eachInSteps,
  inSlices,
  mapInSteps,
  nextSlice,
  type Steps,
  sliceCount,
  slicePacer,
} from './time-slices.ts';
export { durationText, timeText } from './time-text.ts';
export { checkLetters, hasTokenCheck, writeCheck } from './token-check.ts';
export {
  type HeldToken,
  type IssuedToken,
  isSameToken,
  type LeaseTokens,
  TokenKeeper,
} from './token-keeper.ts';
export { CaFile, caOption, caText, readCaFolder, type TrustedCa } from './trusted-ca.ts';

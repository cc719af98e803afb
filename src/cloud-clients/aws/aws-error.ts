import { QuorateError, reasonOf } from '../../protocol/index.js';

/** The AWS error code, such as `InsufficientInstanceCapacity`; undefined when AWS gave none. */
export function awsCodeOf(error: unknown): string | undefined {
  const cause = error instanceof QuorateError ? error.cause : error;
  return cause instanceof Error && '$metadata' in cause ? cause.name : undefined;
}

/** An error that says what failed, where, and what AWS answered. */
export function awsFailure(action: string, region: string, error: unknown): QuorateError {
  const code = awsCodeOf(error);
  return new QuorateError(
    'QRT-AWS',
    `cannot ${action} in ${region}: ${code === undefined ? '' : `${code}: `}${reasonOf(error)}`,
    fixFor(code),
    { cause: error },
  );
}

function fixFor(code: string | undefined): string {
  switch (code) {
    case 'InsufficientInstanceCapacity':
    case 'InsufficientHostCapacity':
    case 'Unsupported':
      return 'Amazon has no capacity for this instance type there now: specify another type or subnet, or try later. Nothing is left behind.';
    case 'InstanceLimitExceeded':
    case 'VcpuLimitExceeded':
      return 'Ask Amazon for a higher quota of instances of this family, then run the command again.';
    case 'UnauthorizedOperation':
    case 'AccessDenied':
    case 'AccessDeniedException':
      return 'Give the calling identity the policies that `quorate permissions` prints, then run the command again.';
    case 'RequestLimitExceeded':
    case 'Throttling':
      return 'Amazon is throttling requests. Nothing was lost: run the command again in a minute.';
    default:
      return 'Check the credentials, the region and the connection to Amazon, then run the command again: it continues where it stopped.';
  }
}

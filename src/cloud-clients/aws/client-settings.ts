import { proxyAgent } from '../../lib/proxy-agent.js';

/** The region and the address that an AWS client connects to. */
export interface AwsLocation {
  /** For example `eu-west-1`. */
  readonly region: string;
  /**
   * Address to use in place of the AWS endpoint.
   * @default what `AWS_ENDPOINT_URL` and the shared configuration say, else AWS
   */
  readonly endpoint?: string | undefined;
}

const CONNECT_MS = 5_000;
const SILENCE_MS = 30_000;
/** How often a call is tried. After throttling the pauses grow; eight attempts take a minute at the most. */
const ATTEMPTS = 8;

function silent(): void {}

/** Settings that all AWS clients share. Credentials are found in the same places as by the AWS CLI. */
export function clientSettings({ region, endpoint }: AwsLocation) {
  // Otherwise the SDK warns every user of `quorate` about the version of Node that it will need one day.
  process.env['AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED'] ??= 'true';
  const httpsAgent = proxyAgent();
  return {
    region,
    ...(endpoint === undefined ? {} : { endpoint }),
    requestHandler: {
      connectionTimeout: CONNECT_MS,
      requestTimeout: SILENCE_MS,
      throwOnRequestTimeout: true,
      ...(httpsAgent && { httpsAgent }),
    },
    maxAttempts: ATTEMPTS,
    // Errors are thrown; if they were logged as well, users would see them twice.
    logger: { trace: silent, debug: silent, info: silent, warn: silent, error: silent },
  };
}

import { endOfOutput, shellWord } from '../../../lib/index.js';
import { type Host, QuorateError } from '../../../schema/index.js';

/** What `ssh -v` printed during a login that failed. */
export interface FailedLogin {
  readonly output: string;
  /** Whether it was ended because it waited too long: for the network, or for the operator's confirmation. */
  readonly timedOut: 'network' | 'operator' | null;
}

/** Lines that only `-v` prints, and the frame and advice of the warning about a changed key. */
const NOISE =
  /^(debug\d:|OpenSSH_|Authenticated to |Transferred: |Bytes per second|Warning: Permanently added|@@@|IT IS POSSIBLE|Someone could|It is also possible|Please contact|Add correct host key|Connection closed by UNKNOWN)|\.hosts\b|remove with:/;
/** Exact, since the output also has the server's banner. */
const TIMED_OUT = /(Connection|Operation) timed out|Connection to \S+ port \d+ timed out|Timeout, server \S+ not resp/;
const NO_CONNECTION = /ssh: connect to host |open failed: connect failed/;
/** On the workstation, or on its jump host. That shows nothing about the server. */
const UNKNOWN_NAME = /ssh: Could not resolve hostname|connect failed: (Name or service not known|.* name resolution)/;

/** How a server is written in messages. */
export function loginName({ user, address }: Host): string {
  return user === null ? address : `${user}@${address}`;
}

/**
 * The error for a failed login. Only a server that does not answer is `QRT-HOST-UNREACHABLE`. The cause of an error about
 * the host key is what `ssh` has printed.
 */
export function loginError(host: Host, identityFile: string | null, failed: FailedLogin): QuorateError {
  const { output, timedOut } = failed;
  const said = messagesIn(output);
  const name = loginName(host);
  const tryIt = `Try \`${commandFor(host, identityFile)}\`.`;
  // Most of the default key files do not exist.
  const isRelevant = (line: string) => !line.startsWith('no such identity') || line.includes(` ${identityFile}:`);
  const quote =
    endOfOutput(said.split('\n').filter(isRelevant).join('\n'), 5).replaceAll('\n', ' ') || 'ssh gave no reason';
  const banner = browserPrompt(output);
  if (banner !== null && (timedOut !== null || TIMED_OUT.test(said))) {
    const fix = `Run \`${commandFor(host, identityFile)}\` on a terminal, approve the login in your browser, and try again. In CI, use a login without approval: with Tailscale SSH, a rule with the action \`accept\`.`;
    return cannotLogIn(host, `the server waits for approval in a browser: ${banner.replaceAll('\n', ' ')}`, fix);
  }
  if (timedOut === 'operator') return cannotLogIn(host, 'the authentication was not completed in time', tryIt);
  if (failedAtJumpHost(output)) {
    return cannotLogIn(host, `the connection to its jump host failed: ${timedOut ? 'timed out' : quote}`, tryIt);
  }
  if (timedOut !== null) return unreachable(host, 'timed out', identityFile);
  if (UNKNOWN_NAME.test(said)) {
    const fix = `If ${host.address} is a colleague's SSH alias, copy its \`Host\` entry into your ~/.ssh/config. Otherwise check the host's \`address\` in the stack, and your DNS. ${tryIt}`;
    return cannotLogIn(host, `the name is not known here: ${quote}`, fix);
  }
  if (TIMED_OUT.test(said) || NO_CONNECTION.test(said)) return unreachable(host, quote, identityFile);
  if (/IDENTIFICATION HAS CHANGED|REVOKED HOST KEY|revoked by file/.test(said) || isOtherKeyType(host, said)) {
    return new QuorateError(
      'QRT-HOST-KEY',
      `${name} failed host key verification: ${quote}`,
      host.host_key === null
        ? `Nothing was sent to it. If the host was reinstalled, correct its entry in known_hosts. ${tryIt}`
        : 'Nothing was sent to it. If the host was reinstalled, put its new key into the stack as `hostKey`.',
      { cause: new Error(quote) },
    );
  }
  if (/Host key verification failed/.test(said)) {
    return new QuorateError(
      'QRT-HOST-UNKNOWN',
      `the host ${host.address} has no hostKey in the stack, and its key is not in known_hosts: ${quote}`,
      `Nothing was sent to it. Run \`${commandFor(host, identityFile)}\` and verify the fingerprint, or put the host's /etc/ssh/ssh_host_ed25519_key.pub into the stack as its \`hostKey\`.`,
      { cause: new Error(quote) },
    );
  }
  if (!isRefusal(output)) return cannotLogIn(host, quote, tryIt);
  return new QuorateError(
    'QRT-HOST-LOGIN',
    `${name} accepts no key of ${host.identity_file ?? 'the SSH agent or of ~/.ssh'}: ${quote}`,
    `Check the host's \`user\` and \`identityFile\` in the stack. Without a terminal, a key with a passphrase must be in the agent (ssh-add). ${tryIt}`,
  );
}

/** Whether the server itself refused every key that it was offered. */
export function isRefusal(output: string): boolean {
  return !failedAtJumpHost(output) && /Permission denied \(|Too many authentication failures/.test(output);
}

/** The server's banner, if it has a link and the authentication has not advanced since, as in Tailscale's check mode. */
export function browserPrompt(output: string): string | null {
  if (!isAuthenticating(output)) return null;
  const lines = messagesIn(output.slice(output.lastIndexOf('debug1: '))).split('\n');
  const banner = endOfOutput(lines.filter((line) => !TIMED_OUT.test(line)).join('\n'), 5);
  return /https?:\/\//.test(banner) ? banner : null;
}

/** Whether `ssh` has received the host key. A jump host's `ssh` logs to the same output. */
export function isAuthenticating(output: string): boolean {
  return output.lastIndexOf('Server host ') > output.lastIndexOf('channel_connect_stdio_fwd');
}

/** Whether the server may only be busy. */
export function isSlow({ output, timedOut }: FailedLogin): boolean {
  if (browserPrompt(output) !== null) return false;
  return timedOut === 'network' || (timedOut === null && TIMED_OUT.test(messagesIn(output)));
}

/** A login that failed for another reason than the host key or a silent server. */
export function cannotLogIn(host: Host, reason: string, fix: string): QuorateError {
  return new QuorateError('QRT-HOST-LOGIN', `ssh cannot log in to ${loginName(host)}: ${reason}`, fix);
}

/** A server that does not answer, or has stopped answering. */
export function unreachable(host: Host, reason: string, identityFile: string | null): QuorateError {
  return new QuorateError(
    'QRT-HOST-UNREACHABLE',
    `the host ${host.address} does not answer over SSH${host.port === null ? '' : ` on port ${host.port}`}: ${reason}`,
    `Switch it on, or replace it with another host in the stack. Try \`${commandFor(host, identityFile)}\`.`,
  );
}

/** Every jump host's `ssh` logs when it forwards the connection, unless it uses a control master of the operator. */
function failedAtJumpHost(output: string): boolean {
  const count = (pattern: RegExp) => output.match(pattern)?.length ?? 0;
  if (/open failed: administratively prohibited/.test(output)) return true;
  if (/mux_client_request_stdio_fwd|Stdio forwarding request failed/.test(output)) return false;
  return count(/Setting implicit ProxyCommand from ProxyJump/g) > count(/channel_connect_stdio_fwd/g);
}

function isOtherKeyType({ host_key: pinned }: Host, said: string): boolean {
  return pinned !== null && /no matching host key type|Host key verification failed/.test(said);
}

function messagesIn(output: string): string {
  return output
    .split(/[\r\n]+/)
    .filter((line) => !NOISE.test(line))
    .map((line) => line.replace(/^@\s+|\s+@$|\p{Cc}/gu, ''))
    .join('\n');
}

export function commandFor(host: Host, identityFile: string | null): string {
  const key = identityFile === null ? [] : ['-i', identityFile];
  const port = host.port === null ? [] : ['-p', String(host.port)];
  return ['ssh', ...key, ...port, loginName(host)].map(shellWord).join(' ');
}

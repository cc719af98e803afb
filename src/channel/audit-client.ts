import {
  type AuditFile,
  type AuditPosition,
  type AuditRelayRequest,
  auditReadReply,
  auditRelayReply,
} from '../schema/index.js';
import { AgentCalls } from './agent-calls.js';

/** The agent waits 20 s for its storage. */
const TIMEOUT_MS = 40_000;

/** Reads the audit log of a node through its agent. */
export class AuditClient extends AgentCalls {
  /** Has the node add its newest lines to the archive, if it has one. What fails stays {@link unarchived}. */
  async archive(signal?: AbortSignal): Promise<void> {
    await this.callIfKnown({ method: 'POST', path: '/v1/audit/archive', timeoutMs: TIMEOUT_MS, signal });
  }

  /** The lines that only this node has. Null when its agent is from 0.4.0, which cannot send them. */
  async unarchived(signal?: AbortSignal): Promise<AsyncIterable<AuditFile> | null> {
    const request = { method: 'POST', path: '/v1/audit/read', timeoutMs: TIMEOUT_MS, signal } as const;
    const first = await this.callIfKnown({ ...request, body: {} });
    if (first === null) return null;
    const read = async (after: AuditPosition) => auditReadReply.parse(await this.call({ ...request, body: { after } }));
    return (async function* () {
      for (let page = auditReadReply.parse(first.answer); page !== null; page = await read(page.next)) {
        yield page.file;
        if (page.last) return;
      }
    })();
  }

  /** The next lines that another node has shipped to this one; null while there are none. */
  async relay(body: AuditRelayRequest, signal?: AbortSignal): Promise<AuditFile | null> {
    const reply = await this.call({ method: 'POST', path: '/v1/audit/relay', body, timeoutMs: TIMEOUT_MS, signal });
    return auditRelayReply.parse(reply);
  }
}

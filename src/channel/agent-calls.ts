import * as z from 'zod';
import { QuorateError } from '../schema/index.js';
import { type AgentChannel, type AgentReply, type AgentRequest, DEFAULT_TIMEOUT_MS } from './channel.js';

const refusal = z.object({ code: z.string().regex(/^QRT-[A-Z0-9-]+$/), message: z.string(), cure: z.string() });
const NO_SUCH_COMMAND = 404;
/** A restart waits for the old process to hand over leadership, and 90 s at most for a slow machine's engine to answer. */
export const RESTART_TIMEOUT_MS = 100_000;

/** Sends requests to one agent. Its refusal arrives as the `QuorateError` that it threw. */
export class AgentCalls {
  /** @param slowness how many times as long as usual a request without a limit of its own may take. @default 1 */
  constructor(
    protected readonly channel: AgentChannel,
    protected readonly slowness = 1,
  ) {}

  private async send(request: AgentRequest): Promise<AgentReply> {
    return await this.channel.request({
      ...request,
      timeoutMs: request.timeoutMs ?? DEFAULT_TIMEOUT_MS * this.slowness,
    });
  }

  protected async call(request: AgentRequest): Promise<unknown> {
    return this.answerOf(request, await this.send(request));
  }

  /** Null when the agent has no such command: it is from 0.4.0, or the command needs a packet filter. */
  protected async callIfKnown(request: AgentRequest): Promise<{ readonly answer: unknown } | null> {
    const reply = await this.send(request);
    return reply.status === NO_SUCH_COMMAND ? null : { answer: this.answerOf(request, reply) };
  }

  private answerOf(request: AgentRequest, reply: AgentReply): unknown {
    if (reply.status < 400) return reply.body;
    const said = refusal.safeParse(reply.body);
    if (said.success) throw new QuorateError(said.data.code as `QRT-${string}`, said.data.message, said.data.cure);
    throw new QuorateError(
      'QRT-AGENT',
      `the agent answered ${request.method} ${request.path} with HTTP ${reply.status}`,
      "Check the agent's log with `quorate logs ENV NODE`.",
    );
  }
}

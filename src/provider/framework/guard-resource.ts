import type { CallContext, CtyObject } from '../protocol/index.js';
import { failureDiagnostic } from './failure.js';
import type { Resource } from './handlers.js';

/** An object as a guard sees it before its handlers do. */
export interface Guarded<TContext> {
  readonly provider: TContext;
  readonly type: string;
  readonly call: 'read' | 'plan' | 'apply';
  /** The object in the state; null when it is to be created. */
  readonly prior: CtyObject | null;
  /** What it is to become; null in a refresh and when it is to be deleted. Values may be unknown in a plan. */
  readonly wanted: CtyObject | null;
  /** What {@link Guard.mark} returned when the object was last stored; null without a mark. */
  readonly mark: string | null;
}

/** Checks the objects of every resource type in the same way. */
export interface Guard<TContext> {
  /** Throws to refuse the call. With `forget`, a refresh removes the object from the state without reading it. */
  check(object: Guarded<TContext>): Promise<'keep' | 'forget'>;
  /** The text to store with an object after a refresh or an apply, in its private state, which plans do not show. */
  mark(object: Guarded<TContext>): Promise<string | null>;
}

/** The resource with the guard in front of every refresh, plan and apply. */
export function guardedBy<TContext>(guard: Guard<TContext>, resource: Resource<TContext>): Resource<TContext> {
  const { type, decode } = resource;
  const check = async (context: CallContext, seen: () => Guarded<TContext>) => {
    try {
      const object = seen();
      return { object, verdict: await context.run(() => guard.check(object)) };
    } catch (error) {
      return { diagnostics: [failureDiagnostic(error, `checking ${type}`)] };
    }
  };
  // An object that was created must reach the state, with or without its mark. The next refresh adds it.
  const marked = async (object: Guarded<TContext>) =>
    Buffer.from((await guard.mark(object).catch(() => object.mark)) ?? '');

  return {
    ...resource,
    read: async (request, context, provider) => {
      const { current_state: state, private: kept } = request;
      const { object, verdict, diagnostics } = await check(context, () => ({
        ...{ provider, type, call: 'read', mark: textOf(kept) },
        ...{ prior: decode(state), wanted: null },
      }));
      if (diagnostics) return { new_state: state, private: kept, diagnostics };
      if (verdict === 'forget') return { new_state: resource.absent, private: kept, diagnostics: [] };
      return { ...(await resource.read(request, context, provider)), private: await marked(object) };
    },
    plan: async (request, context, provider) => {
      const { prior_private: kept } = request;
      const { diagnostics } = await check(context, () => ({
        ...{ provider, type, call: 'plan', mark: textOf(kept) },
        ...{ prior: decode(request.prior_state), wanted: decode(request.config) },
      }));
      if (!diagnostics) return await resource.plan(request, context, provider);
      return { planned_state: request.proposed_new_state, requires_replace: [], planned_private: kept, diagnostics };
    },
    apply: async (request, context, provider) => {
      const { prior_state: state, planned_private: kept } = request;
      const { object, diagnostics } = await check(context, () => ({
        ...{ provider, type, call: 'apply', mark: textOf(kept) },
        ...{ prior: decode(state), wanted: decode(request.planned_state) },
      }));
      if (diagnostics) return { new_state: state, private: kept, diagnostics };
      return { ...(await resource.apply(request, context, provider)), private: await marked(object) };
    },
  };
}

function textOf(bytes: Uint8Array | undefined): string | null {
  return bytes?.length ? Buffer.from(bytes).toString('utf8') : null;
}

import { isDeepStrictEqual } from 'node:util';
import { withUnixLineEnds } from '../../schema/index.js';
import type { Attributes, StateOf } from '../../schema/resources/index.js';
import { type CtyObject, type CtyValue, type ProviderCalls, UNKNOWN, type WirePath } from '../protocol/index.js';
import type { HandlerCall } from './handler-call.js';
import type { AttributeAt, HandlerContext, Handlers, PlanHandlerContext } from './handlers.js';
import type { ObjectSchema } from './object-schema.js';

type Request = ProviderCalls['PlanResourceChange']['request'];
type Response = ProviderCalls['PlanResourceChange']['response'];

/**
 * Plans a create, an update or a deletion. Terraform calls this again during apply, when more is known and this process
 * may be another one. The same inputs must give the same bytes, so no state is kept between calls.
 */
export async function planResource<A extends Attributes, TContext>(
  schema: ObjectSchema<A>,
  handlers: Handlers<A, TContext>,
  request: Request,
  call: HandlerCall<TContext>,
): Promise<Response> {
  const draft = { planned: request.proposed_new_state, replace: [] as WirePath[] };
  try {
    const priorObject = schema.decode(request.prior_state);
    const prior = priorObject && schema.state(priorObject);
    const config = schema.decode(request.config);
    if (config === null) {
      if (prior) await call.run((base) => handlers.planDelete?.({ ...base, prior }));
    } else {
      const plan = new Draft(schema, priorObject, config);
      await call.run((base) => handlers.plan?.(plan.input(base, prior)));
      if (priorObject && !handlers.update) plan.refuseUpdate(call);
      draft.planned = schema.encode(plan.object);
      draft.replace = plan.requiresReplace();
    }
  } catch (error) {
    call.fail(error, `planning ${schema.name}`);
  }
  return {
    planned_state: draft.planned,
    requires_replace: draft.replace,
    planned_private: request.prior_private,
    diagnostics: call.diagnostics,
  };
}

class Draft<A extends Attributes> {
  readonly object: Record<string, CtyValue>;
  readonly #replace: AttributeAt<A>[] = [];

  constructor(
    private readonly schema: ObjectSchema<A>,
    private readonly prior: CtyObject | null,
    config: CtyObject,
  ) {
    this.object = Object.fromEntries(
      schema.entries.map(({ name, attribute }) => {
        if (attribute.kind === 'computed') return [name, prior ? (prior[name] ?? null) : UNKNOWN];
        const wanted = config[name] ?? (attribute.default as CtyValue | undefined) ?? null;
        // Terraform lets a provider plan the prior value where it means the same as the configured one.
        const before = attribute.anyLineEnds ? prior?.[name] : undefined;
        const isSame = before && isDeepStrictEqual(withUnixLineEnds(before), withUnixLineEnds(wanted));
        return [name, isSame ? before : wanted];
      }),
    );
  }

  input<TContext>(base: HandlerContext<TContext>, prior: StateOf<A> | null): PlanHandlerContext<A, TContext> {
    return {
      ...base,
      prior,
      config: this.schema.plannedConfig(this.object),
      set: (name, value) => {
        this.object[name] = value as CtyValue;
      },
      keep: (name) => {
        if (this.prior) this.object[name] = this.prior[name] ?? null;
      },
      unknown: (...names) => {
        for (const name of names) this.object[name] = UNKNOWN;
      },
      replace: (...at) => void this.#replace.push(at),
    };
  }

  requiresReplace(): WirePath[] {
    if (!this.prior) return [];
    const changed = this.schema.changed(this.prior, this.object);
    const fixed = changed.filter(({ attribute }) => attribute.requiresReplace).map(({ name }) => [name]);
    return [...fixed, ...this.#replace].map((at) => ({ steps: this.schema.steps(at) }));
  }

  /** A type without an update handler can only be replaced; anything else is a mistake of the resource's author. */
  refuseUpdate(call: HandlerCall<unknown>): void {
    if (!this.prior || this.requiresReplace().length > 0 || isDeepStrictEqual(this.prior, this.object)) return;
    call.fail(new Error(`${this.schema.name} cannot be updated in place`), `planning ${this.schema.name}`);
  }
}

import type {
  Attributes,
  ComputedOf,
  ConfigOf,
  PlannedName,
  PlannedOf,
  StateOf,
} from '../../schema/resources/index.js';
import type { CallContext, CtyObject, DynamicValue, ProviderCalls, WireSchema } from '../protocol/index.js';
import type { Planned, PlannedMembers } from './planned.js';

type Awaitable<T> = T | Promise<T>;

/** Input of all handlers. */
export interface HandlerContext<TContext> {
  /** The context that the provider's `configure` returned. */
  readonly provider: TContext;
  /** Aborts when Terraform is stopped. The handler then has 10 ms to return; Terraform never sees a later result. */
  readonly signal: AbortSignal;
  /** Shows one line on the terminal of the deployment. `quorate deploy` groups lines by their phase. */
  progress(line: string, phase?: string): void;
  /** Adds a warning to Terraform's output. */
  warn(summary: string, detail?: string): void;
}

/** A path in an object: attribute name, then members, keys and indexes. */
export type AttributeAt<A extends Attributes> = readonly [keyof A & string, ...(string | number)[]];

/** Input of a plan handler, and the functions with which it changes the plan. */
export interface PlanHandlerContext<A extends Attributes, TContext> extends HandlerContext<TContext> {
  /** Refreshed state, null when the object is to be created. */
  readonly prior: StateOf<A> | null;
  /** The configuration, with defaults filled in. */
  readonly config: PlannedMembers<ConfigOf<A>>;
  /**
   * Plans the value of a computed attribute. Terraform plans a second time during apply, so the value may only depend
   * on what is known both times.
   */
  set<N extends PlannedName<A>>(name: N, value: Planned<PlannedOf<A>[N]>): void;
  /** Plans the prior value of a configured attribute, for a change that means nothing. */
  keep(name: keyof A & string): void;
  /** Plans computed attributes as known after apply, which also makes an update of an unchanged object. */
  unknown(...names: PlannedName<A>[]): void;
  /** Makes Terraform replace the object, provided that the attribute's planned value differs from the prior one. */
  replace(...at: AttributeAt<A>): void;
}

/** The same for a resource's declaration. By default it has no provider, for checks that read only state and configuration. */
export type PlanOf<D extends { readonly attributes: Attributes }, TContext = unknown> = PlanHandlerContext<
  D['attributes'],
  TContext
>;

/**
 * Creates, reads, updates and deletes objects of one resource type. A thrown error becomes a diagnostic; the framework,
 * not the handler, decides which state Terraform keeps after it.
 */
export interface Handlers<A extends Attributes, TContext> {
  /** Shapes the plan of a create or an update; see `PlanHandlerContext`. It refuses by throwing a QuorateError. */
  plan?(input: PlanHandlerContext<A, TContext>): Awaitable<void>;
  /** Throws to refuse a deletion at plan time, so that nothing else is destroyed either. */
  planDelete?(input: HandlerContext<TContext> & { readonly prior: StateOf<A> }): Awaitable<void>;
  /** Creates the object and returns what the plan left unknown. After an error the state does not keep the object. */
  create(
    input: HandlerContext<TContext> & { readonly config: ConfigOf<A>; readonly planned: PlannedMembers<ComputedOf<A>> },
  ): Promise<Partial<ComputedOf<A>>>;
  /** Reads the object: returns what differs from the prior state, or null when the object no longer exists. */
  read(input: HandlerContext<TContext> & { readonly prior: StateOf<A> }): Promise<Partial<StateOf<A>> | null>;
  /**
   * Changes the object and returns the attributes that the plan left unknown. After an error the state keeps the prior
   * configuration, so that the next plan tries again.
   */
  update?(
    input: HandlerContext<TContext> & {
      readonly prior: StateOf<A>;
      readonly config: ConfigOf<A>;
      readonly planned: PlannedMembers<ComputedOf<A>>;
    },
  ): Promise<Partial<ComputedOf<A>>>;
  /** Deletes the object. After an error the state keeps it, and the next apply tries again. */
  delete(input: HandlerContext<TContext> & { readonly prior: StateOf<A> }): Promise<void>;
  /** Finds an object by the id given to `terraform import`; throw when there is none. */
  import?(input: HandlerContext<TContext> & { readonly id: string }): Promise<StateOf<A>>;
}

type Call<K extends keyof ProviderCalls, TContext> = (
  request: ProviderCalls[K]['request'],
  context: CallContext,
  provider: TContext,
) => Promise<ProviderCalls[K]['response']>;

/** A resource type with its handlers, without their attribute types: a provider lists resources of all types. */
export interface Resource<TContext> {
  readonly type: string;
  readonly schema: WireSchema;
  /** An object of this type as plain values; null for none. */
  readonly decode: (value: DynamicValue) => CtyObject | null;
  /** What the state has of an object that does not exist. */
  readonly absent: DynamicValue;
  readonly validate: Call<'ValidateResourceConfig', unknown>;
  readonly upgrade: Call<'UpgradeResourceState', unknown>;
  readonly read: Call<'ReadResource', TContext>;
  readonly plan: Call<'PlanResourceChange', TContext>;
  readonly apply: Call<'ApplyResourceChange', TContext>;
  readonly import: Call<'ImportResourceState', TContext>;
}

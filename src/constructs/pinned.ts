// The Terraform addresses of Quorate's own blocks (decision 087).
import { TerraformDataSource, TerraformElement, TerraformResource, TerraformStack } from 'cdktf';
import type { Construct } from 'constructs';
import { ADDRESS_PREFIX } from '../schema/index.js';

/** Types of which a user's stack has blocks too, with ids of its choice. */
const SHARED_TYPE = /^(aws|azurerm|google|terraform)_/;
const ID = 'quorate-addresses';

type Block = TerraformResource | TerraformDataSource;

/**
 * Fixes the logical id of an element: if it changed with the construct tree, Terraform would replace it. In a type that
 * users have too, the id gets a prefix.
 *
 * @param former its id in states from before that prefix; null if no release has declared it. @default `id`
 */
export function pinned<T extends TerraformElement>(element: T, id: string, former: string | null = id): T {
  const isShared = isBlock(element) && SHARED_TYPE.test(element.terraformResourceType);
  element.overrideLogicalId(isShared ? `${ADDRESS_PREFIX}${id}` : id);
  if (isBlock(element)) Addresses.of(element).add(element, isShared ? former : null);
  return element;
}

/** Terraform's address of a resource or a data source. */
export function addressOf(block: Block): string {
  const kind = TerraformDataSource.isTerraformDataSource(block) ? 'data.' : '';
  return `${kind}${block.terraformResourceType}.${block.friendlyUniqueId}`;
}

/** The former addresses of Quorate's resources that the user's own have now. Call it during synthesis. */
export function takenAddresses(scope: Construct): string[] {
  return Addresses.of(scope)
    .moves()
    .flatMap(({ from, isTaken }) => (isTaken ? from : []));
}

function isBlock(construct: unknown): construct is Block {
  return TerraformResource.isTerraformResource(construct) || TerraformDataSource.isTerraformDataSource(construct);
}

/** Declares the `moved` blocks of a stack, and rejects a block that would be merged with one of Quorate's. */
class Addresses extends TerraformElement {
  /** With their former ids. */
  readonly #own = new Map<Block, string | null>();

  static of(scope: Construct): Addresses {
    const stack = TerraformStack.of(scope);
    return (stack.node.tryFindChild(ID) as Addresses | undefined) ?? new Addresses(stack);
  }

  private constructor(private readonly stack: TerraformStack) {
    super(stack, ID);
    this.node.addValidation({ validate: () => this.#duplicates() });
  }

  add(block: Block, former: string | null): void {
    this.#own.set(block, former);
  }

  moves() {
    const blocks = this.#blocks();
    const declared = new Set(blocks.map(addressOf));
    return blocks.filter(TerraformResource.isTerraformResource).flatMap((resource) => {
      const former = this.#own.get(resource);
      const from = `${resource.terraformResourceType}.${former}`;
      return former ? { from, to: addressOf(resource), isTaken: declared.has(from) } : [];
    });
  }

  override toTerraform() {
    return this.#movedBlocks((address) => address);
  }

  override toHclTerraform() {
    return this.#movedBlocks((value) => ({ value, isBlock: false, type: 'simple', storageClassType: 'reference' }));
  }

  /** Terraform rejects a move from an address that is declared. */
  #movedBlocks(reference: (address: string) => unknown) {
    const free = this.moves().filter(({ isTaken }) => !isTaken);
    return free.length === 0
      ? {}
      : { moved: free.map(({ from, to }) => ({ from: reference(from), to: reference(to) })) };
  }

  #blocks(): Block[] {
    return this.stack.node.findAll().filter(isBlock);
  }

  #duplicates(): string[] {
    const blocks = this.#blocks();
    const own = new Map(blocks.filter((block) => this.#own.has(block)).map((block) => [addressOf(block), block]));
    return blocks
      .filter((block) => (own.get(addressOf(block)) ?? block) !== block)
      .map(
        (block) =>
          `${block.node.path} and ${own.get(addressOf(block))?.node.path} have the same Terraform address, ${addressOf(block)}: give yours another id`,
      );
  }
}

package dev.sluice.daemon.override;

import dev.sluice.api.Api;
import dev.sluice.api.override.AddressOrder;
import dev.sluice.api.override.ClientBlock;
import dev.sluice.api.override.ServiceOverride;
import dev.sluice.api.override.ServiceOverrides;
import dev.sluice.api.override.StoredChange;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.override.AddressOrders;
import dev.sluice.director.override.ClientBlocks;
import dev.sluice.director.override.Overrides;
import dev.sluice.director.port.Effect;
import dev.sluice.linux.state.Checksum;
import dev.sluice.linux.state.LostState;
import dev.sluice.linux.state.StateFile;
import dev.sluice.sync.SharedChange;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Keeps what was changed over the configuration file, also for the next daemon and the next boot.
 * Everything but {@link #await} happens on the core thread.
 */
public final class OverrideKeeper {
  private static final System.Logger LOG = System.getLogger(OverrideKeeper.class.getName());

  /** The time that a disk has for a small file. */
  private static final long STORE_MILLIS = 1_000;

  private final StateFile store;

  private record Stored(
      List<ServiceOverride> overrides,
      List<SharedChange> shared,
      List<AddressOrder> orders,
      ClientBlocks blocks) {}

  /** Reads nothing until {@link #load}. */
  public OverrideKeeper(Path directory) {
    this.store =
        StateFile.persistent(
            directory.resolve("overrides.json"),
            "runtime overrides",
            "rw-------",
            Checksum.JSON,
            StateFile.thread());
  }

  /** What a predecessor has stored. */
  public Effect.StoreOverrides load() {
    return store.load(OverrideKeeper::parse).map(this::restore).orElse(Effect.StoreOverrides.NONE);
  }

  private static Stored parse(String json) {
    ServiceOverrides file = Api.from(ServiceOverrides.class, json);
    List<AddressOrder> orders = file.orders() == null ? List.of() : List.copyOf(file.orders());
    orders.forEach(AddressOrders::check);
    return new Stored(
        file.overrides(), StoredChanges.read(file.shared()), orders, blocks(file.blocks()));
  }

  private static ClientBlocks blocks(@Nullable List<ClientBlock> stored) {
    try {
      return stored == null ? ClientBlocks.NONE : ClientBlocks.of(stored);
    } catch (RuntimeException e) {
      throw new IllegalArgumentException("a block of clients is not valid: " + e.getMessage(), e);
    }
  }

  private Effect.StoreOverrides restore(Stored stored) {
    List<ServiceOverride> all = stored.overrides;
    var kept = new ArrayList<ServiceOverride>();
    var added = new HashMap<VirtualServer.Key, VirtualServer>();
    for (ServiceOverride o : all) {
      try {
        Overrides.check(o);
        if (o.block() != null) {
          VirtualServer service = AddedBlocks.stored(o.block());
          added.put(service.key(), service);
        }
        kept.add(o);
      } catch (RuntimeException e) {
        LOG.log(
            System.Logger.Level.WARNING,
            "the runtime override of {0} is ignored: {1}",
            o.service(),
            e.getMessage());
      }
    }
    var valid =
        new Effect.StoreOverrides(
            new Overrides(kept, added, stored.blocks), stored.shared, stored.orders);
    if (kept.size() < all.size()) {
      LostState.setAside(
          store.path(),
          (all.size() - kept.size()) + " of " + all.size() + " runtime overrides are lost",
          "the log names those that are not valid");
      store(valid);
    }
    LOG.log(
        System.Logger.Level.INFO,
        "runtime overrides restored, see ''sluice status'': {0}",
        kept.size() + stored.blocks.size());
    return valid;
  }

  /** Tries again what the disk has refused; once a second. */
  public void tick() {
    store.tick();
  }

  /** Begins to write the file. */
  public void store(Effect.StoreOverrides next) {
    store.keepResultOf(() -> text(next));
  }

  /** Megabytes, with thousands of blocks; null: there is nothing to store. */
  private static @Nullable String text(Effect.StoreOverrides next) {
    Overrides overrides = next.overrides();
    List<SharedChange> shared = next.shared();
    List<StoredChange> changes =
        shared.isEmpty() ? null : shared.stream().map(StoredChanges::of).toList();
    return overrides.isEmpty() && changes == null
        ? null
        : Api.toJson(
            new ServiceOverrides(
                overrides.all(),
                changes,
                next.orders().isEmpty() ? null : next.orders(),
                overrides.blocks().size() == 0 ? null : overrides.blocks().all()));
  }

  /**
   * Waits until a successor would find the changes, at most a second; from any other thread.
   *
   * @return why it would not; null: it would
   */
  public @Nullable String await() {
    return store.awaitOrExplain(STORE_MILLIS);
  }

  /** What a human must mend, or the next daemon does not have the changes; empty: nothing. */
  public List<Problem> problems() {
    String refusal = store.refusal();
    return refusal == null
        ? List.of()
        : List.of(
            ProblemCode.STATE_NOT_STORED.of(
                Subject.of(Subject.Kind.FILE, store.path().toString()),
                "runtime overrides would be lost when the daemon restarts: cannot write "
                    + store.path()
                    + ": "
                    + refusal));
  }
}

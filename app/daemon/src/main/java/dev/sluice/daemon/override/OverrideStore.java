package dev.sluice.daemon.override;

import dev.sluice.api.ApiJson;
import dev.sluice.api.override.AddressOrder;
import dev.sluice.api.override.ClientBlock;
import dev.sluice.api.override.ServiceOverride;
import dev.sluice.api.override.ServiceOverrides;
import dev.sluice.api.override.StoredChange;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.override.AddressWideDrains;
import dev.sluice.director.override.ClientBlocks;
import dev.sluice.director.override.CompactDrain;
import dev.sluice.director.override.CompactDrains;
import dev.sluice.director.override.IpvsadmWeights;
import dev.sluice.director.override.RuntimeOverrides;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.linux.Sysctl;
import dev.sluice.linux.state.DamagedStateFiles;
import dev.sluice.linux.state.StateFile;
import dev.sluice.linux.state.StateFileChecksum;
import dev.sluice.sync.SharedChange;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Stores the runtime overrides in {@code overrides.json}, so that they survive a restart of the
 * daemon and a reboot. A runtime override is a change made by a command, such as a drain, a weight
 * or a blocked client network, which takes precedence over the configuration file.
 *
 * <p>The daemon calls {@link #load} at its start. After that, the director supplies the complete
 * state on each change, and a background thread writes the file. All methods except {@link
 * #awaitStored} run on the core thread.
 */
public final class OverrideStore {
  private static final System.Logger LOG = System.getLogger(OverrideStore.class.getName());

  /** How long a command waits for the file to be written. */
  private static final long STORE_TIMEOUT_MILLIS = 1_000;

  private static final String BOOT_ID = Sysctl.read("kernel.random.boot_id").orElse("");

  private final StateFile store;

  private record Stored(
      List<ServiceOverride> overrides,
      List<SharedChange> shared,
      List<AddressOrder> addressDrains,
      ClientBlocks blocks,
      CompactDrains compact) {}

  /** Creates the store. The file is not read until {@link #load} is called. */
  public OverrideStore(Path directory) {
    this.store =
        StateFile.persistent(
            directory.resolve("overrides.json"),
            "runtime overrides",
            "rw-------",
            StateFileChecksum.JSON,
            StateFile.thread("storing the runtime overrides"));
  }

  /**
   * Returns the overrides that the previous daemon has stored. Invalid overrides are logged and
   * dropped.
   */
  public DirectorEffect.StoreOverrides load() {
    return store
        .load(OverrideStore::parse)
        .map(this::restore)
        .orElse(DirectorEffect.StoreOverrides.NONE);
  }

  private static Stored parse(String json) {
    ServiceOverrides file = ApiJson.from(ServiceOverrides.class, json);
    List<AddressOrder> addressDrains =
        file.orders() == null ? List.of() : List.copyOf(file.orders());
    addressDrains.forEach(AddressWideDrains::validate);
    return new Stored(
        BOOT_ID.equals(file.boot())
            ? file.overrides()
            : file.overrides().stream()
                .map(o ->
                    o.fileWeight() == null
                        ? o
                        : o.withWeight(o.weight(), IpvsadmWeights.OF_EARLIER_BOOT))
                .toList(),
        StoredChangeCodec.decode(file.shared()),
        addressDrains,
        parseClientBlocks(file.blocks()),
        parseCompactDrains(file.compact()));
  }

  private static CompactDrains parseCompactDrains(@Nullable List<ServiceOverride> stored) {
    try {
      return new CompactDrains(
          stored == null ? List.of() : stored.stream().map(CompactDrain::of).toList());
    } catch (RuntimeException e) {
      throw new IllegalArgumentException(
          "a drain in all services is not valid: " + e.getMessage(), e);
    }
  }

  private static ClientBlocks parseClientBlocks(@Nullable List<ClientBlock> stored) {
    try {
      return stored == null ? ClientBlocks.NONE : ClientBlocks.of(stored);
    } catch (RuntimeException e) {
      throw new IllegalArgumentException("a block of clients is not valid: " + e.getMessage(), e);
    }
  }

  private DirectorEffect.StoreOverrides restore(Stored stored) {
    List<ServiceOverride> all = stored.overrides;
    var kept = new ArrayList<ServiceOverride>();
    var added = new HashMap<VirtualServer.Key, VirtualServer>();
    for (ServiceOverride override : all) {
      try {
        RuntimeOverrides.validate(override);
        if (override.block() != null) {
          VirtualServer service = StoredServiceParser.parse(override.block());
          added.put(service.key(), service);
        }
        kept.add(override);
      } catch (RuntimeException e) {
        LOG.log(
            System.Logger.Level.WARNING,
            "the runtime override of {0} is ignored: {1}",
            override.service(),
            e.getMessage());
      }
    }
    var valid =
        new DirectorEffect.StoreOverrides(
            new RuntimeOverrides(kept, added, stored.blocks, stored.compact),
            stored.shared,
            stored.addressDrains);
    if (kept.size() < all.size()) {
      DamagedStateFiles.setAside(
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

  /** Retries a failed write. Called once a second. */
  public void tick() {
    store.tick();
  }

  /** Starts writing the file in the background. */
  public void store(DirectorEffect.StoreOverrides next) {
    store.saveResultOf(() -> toJson(next));
  }

  /**
   * Returns the file's content, or null if there is nothing to store. This method runs on the
   * writing thread, because thousands of blocks produce megabytes of JSON.
   */
  private static @Nullable String toJson(DirectorEffect.StoreOverrides next) {
    RuntimeOverrides overrides = next.overrides();
    List<SharedChange> shared = next.shared();
    List<StoredChange> changes =
        shared.isEmpty() ? null : shared.stream().map(StoredChangeCodec::encode).toList();
    return overrides.isEmpty() && changes == null
        ? null
        : ApiJson.toJson(
            new ServiceOverrides(
                overrides.all(),
                changes,
                next.orders().isEmpty() ? null : next.orders(),
                overrides.blocks().size() == 0 ? null : overrides.blocks().all(),
                BOOT_ID,
                overrides.compact().isEmpty() ? null : overrides.compact().overrides().toList()));
  }

  /**
   * Waits up to one second until the changes are on disk, where the next daemon would find them.
   * Must not be called on the core thread.
   *
   * @return null if the changes are stored, and otherwise a message that says why they are not
   */
  public @Nullable String awaitStored() {
    return store.awaitOrExplain(STORE_TIMEOUT_MILLIS);
  }

  /**
   * Returns a problem while the file cannot be written, because the next daemon would lack the
   * overrides until an operator fixes the cause.
   */
  public List<Problem> problems() {
    String writeError = store.writeError();
    return writeError == null
        ? List.of()
        : List.of(
            ProblemCode.STATE_NOT_STORED.of(
                Subject.of(Subject.Kind.FILE, store.path().toString()),
                "runtime overrides would be lost when the daemon restarts: cannot write "
                    + store.path()
                    + ": "
                    + writeError));
  }
}

package dev.sluice.daemon.override;

import dev.sluice.api.Api;
import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChanges;
import dev.sluice.api.override.ServiceChangesAnswer;
import dev.sluice.api.override.ServiceOverride;
import dev.sluice.api.override.ServiceOverrides;
import dev.sluice.api.override.StoredChange;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.override.OverrideEditor;
import dev.sluice.director.override.OverrideText;
import dev.sluice.director.override.Overrides;
import dev.sluice.director.override.ServerAddresses;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.director.plan.TableResult;
import dev.sluice.director.port.Effect;
import dev.sluice.linux.state.Checksum;
import dev.sluice.linux.state.LostState;
import dev.sluice.linux.state.StateFile;
import dev.sluice.sync.SharedChange;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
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
  private final BooleanSupplier ipvs;
  private final Function<Overrides, TableResult> director;
  private Overrides overrides = Overrides.NONE;
  private List<SharedChange> shared = List.of();

  /** Works out the next overrides, as {@link OverrideEditor#change} does. */
  public interface Editor {
    Overrides edit(
        Overrides before,
        List<ServiceChange> changes,
        Map<VirtualServer.Key, VirtualServer> file,
        Function<String, VirtualServer> reader,
        Instant now);
  }

  private record Stored(List<ServiceOverride> overrides, List<SharedChange> shared) {}

  /**
   * Nothing is changed until {@link #load}.
   *
   * @param ipvs whether the kernel's IPVS forwards: a block with what that cannot do is refused
   * @param director puts overrides into force, and answers how the plane took them
   */
  public OverrideKeeper(
      Path directory, BooleanSupplier ipvs, Function<Overrides, TableResult> director) {
    this.ipvs = ipvs;
    this.director = director;
    this.store =
        StateFile.persistent(
            directory.resolve("overrides.json"),
            "runtime overrides",
            "rw-------",
            Checksum.JSON,
            StateFile.thread());
  }

  /** Takes up what a predecessor had. */
  public void load() {
    store
        .load(OverrideKeeper::parse)
        .ifPresent(stored -> {
          shared = stored.shared;
          restore(stored.overrides);
        });
  }

  private static Stored parse(String json) {
    ServiceOverrides file = Api.from(ServiceOverrides.class, json);
    return new Stored(file.overrides(), StoredChanges.read(file.shared()));
  }

  /** What was stored of {@code share_changes}. */
  public List<SharedChange> shared() {
    return shared;
  }

  /** Takes the overrides as shared changes have made them, and stores both. */
  public void store(Effect.StoreOverrides next) {
    overrides = next.overrides();
    shared = next.shared();
    save();
  }

  private void restore(List<ServiceOverride> all) {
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
    TableResult _ = apply(new Overrides(kept, added));
    if (kept.size() < all.size()) {
      LostState.setAside(
          store.path(),
          (all.size() - kept.size()) + " of " + all.size() + " runtime overrides are lost",
          "the log names those that are not valid");
      save();
    }
    LOG.log(
        System.Logger.Level.INFO,
        "runtime overrides restored, see ''sluice status'': {0}",
        kept.size());
  }

  /** What holds over the file now; without the text of blocks, which may have passwords. */
  public List<ServiceOverride> all() {
    return overrides.all().stream().map(ServiceOverride::withoutBlock).toList();
  }

  private TableResult apply(Overrides next) {
    overrides = next;
    return director.apply(next);
  }

  /** Some services as the overrides make them. */
  public Map<VirtualServer.Key, VirtualServer> over(Map<VirtualServer.Key, VirtualServer> file) {
    return overrides.over(file, Instant.now());
  }

  /** Tries again what the disk has refused; once a second. */
  public void tick() {
    store.tick();
  }

  /** The lines of another file that would not count, a sentence each. */
  public List<String> against(ServicePlan file) {
    var lines = new ArrayList<String>();
    overrides.all().stream()
        .filter(o -> !overrides.concerns(o, file.pools()))
        .forEach(o ->
            lines.add(
                OverrideText.name(o, file.pools())
                    + " is not in the file, so its override would be dropped"));
    lines.addAll(OverrideText.overridden(overrides, file.pools()));
    return lines;
  }

  /**
   * Forgets what was changed of objects that a new file no longer has.
   *
   * @param whole whether all of the file could be read: a damaged one has dropped nothing
   * @return the lines of the file that do not count, a sentence each
   */
  public List<String> reloaded(ServicePlan file, boolean whole) {
    var lines = new ArrayList<String>();
    var kept = new ArrayList<ServiceOverride>();
    for (ServiceOverride o : overrides.all()) {
      if (!whole || overrides.concerns(o, file.pools())) {
        kept.add(o);
      } else {
        lines.add(
            OverrideText.name(o, file.pools())
                + " is no longer in the file, so its override was dropped");
      }
    }
    if (!lines.isEmpty()) {
      TableResult _ = apply(new Overrides(kept, overrides.added()));
      save();
    }
    lines.addAll(OverrideText.overridden(overrides, file.pools()));
    return lines;
  }

  /**
   * Makes changes, all or none.
   *
   * @param blocks those of the changes, already parsed
   * @param file the services of the file
   * @param generation in force now; a change makes the next one
   */
  public ServiceChangesAnswer change(
      ServiceChanges wanted, AddedBlocks blocks, ServicePlan file, long generation, Editor editor) {
    Long seen = wanted.generation();
    if (seen != null && seen != generation) {
      return refused(
          generation,
          true,
          "generation "
              + generation
              + " is active, not "
              + seen
              + ": something was changed in the meantime; read the status again");
    }
    Instant now = Instant.now();
    Overrides next;
    try {
      next =
          editor.edit(
              overrides,
              wanted.changes(),
              file.pools(),
              b -> blocks.service(b, ipvs.getAsBoolean()),
              now);
    } catch (IllegalArgumentException e) {
      return refused(generation, false, String.valueOf(e.getMessage()));
    }
    Map<VirtualServer.Key, VirtualServer> touched = overrides.touched(file.pools(), next);
    Map<VirtualServer.Key, VirtualServer> running = overrides.over(touched, now);
    Map<VirtualServer.Key, VirtualServer> wished = next.over(touched, now);
    var changes = new ArrayList<>(OverrideText.differences(running, wished));
    changes.addAll(OverrideText.deadlines(overrides, next, file.pools()));
    String note = ServerAddresses.warnings(running, wished);
    if (wanted.dryRun()) {
      return new ServiceChangesAnswer(generation, true, null, false, changes, note);
    }
    Overrides before = overrides;
    TableResult result = next.equals(before) ? TableResult.FINE : apply(next);
    if (!wished.equals(running)) {
      var reasons = new ArrayList<>(result.shortage().lines());
      reasons.addAll(result.unsupported());
      if (!result.refusal().isEmpty()) {
        reasons.add(result.refusal());
      }
      if (!reasons.isEmpty()) {
        TableResult _ = apply(before);
        return refused(generation, false, String.join("; ", reasons));
      }
    }
    save();
    return new ServiceChangesAnswer(
        changes.isEmpty() ? generation : generation + 1, false, null, false, changes, note);
  }

  /**
   * The answer when nothing was changed.
   *
   * @param conflict because of another generation than the client has seen
   */
  public static ServiceChangesAnswer refused(long generation, boolean conflict, String why) {
    return new ServiceChangesAnswer(generation, false, why, conflict, List.of(), null);
  }

  private void save() {
    List<StoredChange> changes =
        shared.isEmpty() ? null : shared.stream().map(StoredChanges::of).toList();
    store.keep(
        overrides.isEmpty() && changes == null
            ? null
            : Api.toJson(new ServiceOverrides(overrides.all(), changes)));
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

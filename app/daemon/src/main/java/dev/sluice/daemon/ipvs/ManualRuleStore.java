package dev.sluice.daemon.ipvs;

import dev.sluice.api.Api;
import dev.sluice.api.ipvs.IpvsChange;
import dev.sluice.api.ipvs.IpvsDaemon;
import dev.sluice.api.ipvs.IpvsRules;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.director.manual.ManualRuleTable;
import dev.sluice.linux.state.Checksum;
import dev.sluice.linux.state.StateFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the rules that ipvsadm made for the successor of a killed daemon: one file per network
 * namespace in the state directory. A boot invalidates it, like the kernel's own rules.
 */
public final class ManualRuleStore {
  private static final System.Logger LOG = System.getLogger(ManualRuleStore.class.getName());
  private static final Path BOOT = Path.of("/proc/sys/kernel/random/boot_id");
  private static final Path NAMESPACE = Path.of("/proc/thread-self/ns/net");

  private final StateFile kept;
  private final String boot;

  /**
   * The store of a network namespace.
   *
   * @param disk runs the write operations, one after the other
   */
  ManualRuleStore(Path directory, String namespace, String boot, Executor disk) {
    this.kept =
        StateFile.persistent(
            directory.resolve("ipvs-" + namespace + ".json"),
            "rules added with ipvsadm",
            "rw-r--r--",
            Checksum.JSON,
            disk);
    this.boot = boot;
  }

  /** The store of this network namespace. */
  public static ManualRuleStore of(Path directory) {
    return new ManualRuleStore(directory, namespace(), boot(), StateFile.thread());
  }

  private static String namespace() {
    try {
      return Files.readSymbolicLink(NAMESPACE).toString().replaceAll("[^0-9]", "");
    } catch (IOException e) {
      return "0";
    }
  }

  private static String boot() {
    try {
      return Files.readString(BOOT).strip();
    } catch (IOException e) {
      return "";
    }
  }

  /** The rules that were saved since the boot; null: none, or unreadable. */
  @Nullable IpvsRules load() {
    return kept.load(ManualRuleStore::parse)
        .filter(rules -> rules.boot().equals(boot))
        .orElse(null);
  }

  /** {@code lvs_flush}: forgets the services, and answers with the timeouts and sync daemons. */
  @Nullable IpvsRules flush() {
    IpvsRules before = load();
    if (before == null || before.rules().isEmpty()) {
      return before;
    }
    LOG.log(
        System.Logger.Level.INFO,
        "lvs_flush: dropped {0} services that were added with ipvsadm",
        before.rules().size());
    List<IpvsDaemon> daemons = Objects.requireNonNullElse(before.daemons(), List.of());
    save(ManualRuleTable.empty(), before.timeouts(), daemons);
    return new IpvsRules(boot, List.of(), before.timeouts(), daemons);
  }

  private static IpvsRules parse(String json) {
    IpvsRules rules = Api.from(IpvsRules.class, json);
    var _ = Objects.requireNonNull(rules.boot());
    return rules;
  }

  /** For the status: a problem while the disk refuses the file. */
  List<Problem> problems() {
    return ProblemCode.STATE_NOT_STORED.ofEach(Subject.Kind.FILE, kept.warnings());
  }

  /**
   * Saves these rules instead of the previous ones; {@link #tick} tries again if the disk refuses.
   */
  void save(
      ManualRuleTable table, IpvsChange.@Nullable Timeouts timeouts, List<IpvsDaemon> daemons) {
    boolean nothing = table.rules().isEmpty() && timeouts == null && daemons.isEmpty();
    kept.keep(nothing ? null : Api.toJson(new IpvsRules(boot, table.rules(), timeouts, daemons)));
  }

  /** Forgets everything. */
  void clear() {
    kept.keep(null);
  }

  /** Tries again after a failure, as a full disk may have room by now. */
  void tick() {
    kept.tick();
  }

  /** Waits until the file is written, or the disk has refused it; at most this long. */
  void await(long millis) {
    kept.await(millis);
  }
}

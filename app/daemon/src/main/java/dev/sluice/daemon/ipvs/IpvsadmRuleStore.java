package dev.sluice.daemon.ipvs;

import dev.sluice.api.ApiJson;
import dev.sluice.api.ipvs.IpvsChange;
import dev.sluice.api.ipvs.IpvsDaemon;
import dev.sluice.api.ipvs.IpvsKey;
import dev.sluice.api.ipvs.IpvsRules;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.director.manual.IpvsadmServiceTable;
import dev.sluice.linux.state.StateFile;
import dev.sluice.linux.state.StateFileChecksum;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Stores the services, timeouts and sync daemons that were set up with ipvsadm, so that the next
 * daemon can restore them.
 *
 * <p>Each network namespace has one JSON file in the state directory. The file records the boot ID
 * and is ignored after a reboot, which also clears the kernel's own IPVS rules. {@link
 * IpvsadmService} calls the store on the core thread, and a background thread writes the file. Any
 * thread may call {@link #await}.
 */
public final class IpvsadmRuleStore {
  private static final System.Logger LOG = System.getLogger(IpvsadmRuleStore.class.getName());
  private static final Path BOOT_ID_PATH = Path.of("/proc/sys/kernel/random/boot_id");
  private static final Path NAMESPACE_PATH = Path.of("/proc/thread-self/ns/net");

  private final StateFile file;
  private final String bootId;

  /**
   * Creates the store of a network namespace.
   *
   * @param disk runs the write operations, one at a time
   */
  IpvsadmRuleStore(Path directory, String namespaceId, String bootId, Executor disk) {
    this.file =
        StateFile.persistent(
            directory.resolve("ipvs-" + namespaceId + ".json"),
            "rules added with ipvsadm",
            "rw-r--r--",
            StateFileChecksum.JSON,
            disk);
    this.bootId = bootId;
  }

  /** Returns the store of the calling thread's network namespace. */
  public static IpvsadmRuleStore of(Path directory) {
    return new IpvsadmRuleStore(
        directory, namespaceId(), bootId(), StateFile.thread("storing the rules of ipvsadm"));
  }

  private static String namespaceId() {
    try {
      return Files.readSymbolicLink(NAMESPACE_PATH).toString().replaceAll("[^0-9]", "");
    } catch (IOException e) {
      return "0";
    }
  }

  private static String bootId() {
    try {
      return Files.readString(BOOT_ID_PATH).strip();
    } catch (IOException e) {
      return "";
    }
  }

  /**
   * Returns the rules that were saved since the last boot, or null if there are none or the file is
   * unreadable.
   */
  @Nullable IpvsRules load() {
    return file.load(IpvsadmRuleStore::parse)
        .filter(rules -> rules.boot().equals(bootId))
        .orElse(null);
  }

  /**
   * Implements {@code lvs_flush}: drops the stored services, and returns only the stored timeouts
   * and sync daemons. Returns null if nothing is stored.
   */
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
    save(IpvsadmServiceTable.empty(), before.timeouts(), daemons, List.of(), false);
    return new IpvsRules(bootId, List.of(), before.timeouts(), daemons, List.of(), false);
  }

  private static IpvsRules parse(String json) {
    IpvsRules rules = ApiJson.from(IpvsRules.class, json);
    var _ = Objects.requireNonNull(rules.boot());
    return rules;
  }

  /** Returns a problem while the file cannot be written. */
  List<Problem> problems() {
    return ProblemCode.STATE_NOT_STORED.ofEach(Subject.Kind.FILE, file.warnings());
  }

  /** Replaces the stored rules in the background. If the write fails, {@link #tick} retries it. */
  void save(
      IpvsadmServiceTable table,
      IpvsChange.@Nullable Timeouts timeouts,
      List<IpvsDaemon> daemons,
      List<IpvsKey> restored,
      boolean stopped) {
    boolean empty = table.rules().isEmpty() && timeouts == null && daemons.isEmpty();
    file.save(
        empty
            ? null
            : ApiJson.toJson(
                new IpvsRules(bootId, table.rules(), timeouts, daemons, restored, stopped)));
  }

  /** Retries a failed write, because a full disk may have free space again. */
  void tick() {
    file.tick();
  }

  /** Waits until the write has succeeded or failed, or the timeout expires. */
  void await(long timeoutMillis) {
    file.await(timeoutMillis);
  }
}

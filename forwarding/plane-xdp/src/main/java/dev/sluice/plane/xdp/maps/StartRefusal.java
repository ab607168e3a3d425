package dev.sluice.plane.xdp.maps;

import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.Errno;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.bpf.BpfException;
import dev.sluice.lvs.Permanent;
import dev.sluice.lvs.PlaneException;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Why the kernel does not take a plane: the limits of a process or machine, with the remedy. */
public final class StartRefusal {
  private static final System.Logger LOG = System.getLogger(StartRefusal.class.getName());
  private static final int ENFILE = 23;
  private static final int EMFILE = 24;

  /**
   * Shortages and signals. EPERM stays: a kernel before 5.11 answers it even to root, where the
   * tables exceed the limit of locked memory.
   */
  private static final Set<Integer> PASSING =
      Set.of(ENFILE, EMFILE, Errno.ENOMEM, Errno.EAGAIN, Errno.EINTR);

  private StartRefusal() {}

  /**
   * The fault in words, with its remedy.
   *
   * @param bytes that the plane's tables take
   */
  public static PlaneException of(Throwable fault, long bytes) {
    SyscallException refusal = refusal(fault);
    String message = String.valueOf(fault.getMessage());
    // The verifier's words are many lines, and nobody but a developer can use them.
    boolean verbose = message.lines().count() > 1;
    LOG.log(
        verbose ? System.Logger.Level.WARNING : System.Logger.Level.DEBUG,
        "the plane cannot start: {0}",
        message);
    Diagnosis why =
        switch (refusal == null ? 0 : refusal.errno()) {
          case EMFILE ->
              new Diagnosis(
                  "the daemon may not open as many files as its tables need",
                  "restart it with"
                      + " LimitNOFILE=524288 in its service, or with 'ulimit -n 524288' in its start script");
          case ENFILE ->
              new Diagnosis(
                  "this machine has reached its limit of open files",
                  Permanent.sysctl("fs.file-max=1000000") + " && sluice reload");
          case Errno.EPERM ->
              new Diagnosis(
                  "the daemon may not load its tables and programs",
                  "run it as root, or with"
                      + " CAP_BPF, CAP_NET_ADMIN, CAP_PERFMON and CAP_SYS_ADMIN");
          case Errno.ENOMEM ->
              new Diagnosis(
                  "its tables take " + (bytes >> 20) + " MB, and not enough memory is available",
                  "free some memory, or raise the service's MemoryMax, then: sluice reload");
          default ->
              new Diagnosis(
                  fault instanceof SyscallException s
                      ? "the kernel refuses its tables and programs (" + Errno.text(s.errno()) + ")"
                      : message.lines().findFirst().orElse(message),
                  isOfPrograms(fault)
                      ? "use another kernel (Linux 6.1 or later), or set 'lvs_plane ipvs' and reload"
                      : "");
        };
    return new PlaneException(why.prefixed("nothing is forwarded: "), fault);
  }

  /** Whether the kernel does not take the programs as they are, so that no later attempt helps. */
  public static boolean isOfPrograms(@Nullable Throwable fault) {
    // Only a load has libbpf's log.
    return fault instanceof BpfException load
        && !load.log().isEmpty()
        && load.getCause() instanceof SyscallException call
        && !PASSING.contains(call.errno());
  }

  private static @Nullable SyscallException refusal(Throwable fault) {
    for (Throwable t = fault; t != null; t = t.getCause()) {
      if (t instanceof SyscallException found) {
        return found;
      }
    }
    return null;
  }
}

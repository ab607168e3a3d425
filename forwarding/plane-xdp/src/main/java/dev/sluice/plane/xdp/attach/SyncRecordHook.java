package dev.sluice.plane.xdp.attach;

import dev.sluice.linux.SyscallException;
import dev.sluice.linux.bpf.BpfException;
import dev.sluice.linux.bpf.BpfFs;
import dev.sluice.plane.xdp.attach.HookLinks.HookLink;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Attaches the BPF program that builds sync records to the loopback's egress. A sync record is the
 * datagram by which the data plane reports a new connection to the peer directors.
 *
 * <p>A BPF program cannot create a packet, but it can clone one. The forwarding program therefore
 * sends a clone of a handshake segment to the loopback, where this program rewrites it into the
 * record ({@code hooks/tc_sync_record.h}). {@link DeviceAttachmentMonitor} calls this class on the
 * thread that owns the plane.
 */
final class SyncRecordHook implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger("dev.sluice.plane.xdp");

  /** The file name prefix of the link that this class pins. */
  static final String PIN_PREFIX = HookLinks.PIN_PREFIX + "records-";

  private static final int LOOPBACK_IFINDEX = 1;

  private final PlaneMaps maps;
  private final HookLinks hookLinks;
  private @Nullable HookLink link;
  private boolean attachFailed;
  private boolean failureReported;

  SyncRecordHook(PlaneMaps maps, @Nullable BpfFs fs, Path directory) {
    this.maps = maps;
    this.hookLinks = new HookLinks(fs, directory, PIN_PREFIX);
  }

  /**
   * Attaches the program unless it is attached, and returns whether it is attached now. After a
   * failure other than a shortage, no further attempt is made until {@link #detach} has been
   * called.
   */
  boolean attach() {
    if (link != null && link.isDetached()) {
      detach();
    }
    if (link == null && !attachFailed) {
      try {
        link =
            hookLinks.attachWithFallback(
                LOOPBACK_IFINDEX,
                BpfHook.TCX_OUT,
                BpfHook.CLSACT_OUT,
                maps.program("sluice_record"));
      } catch (SyscallException | BpfException e) {
        attachFailed = !(e instanceof SyscallException call && call.isTransient());
        LOG.log(
            failureReported ? System.Logger.Level.DEBUG : System.Logger.Level.WARNING,
            "the peers get no sync datagrams for new connections: {0}",
            e.getMessage());
        failureReported = true;
      }
    }
    return link != null;
  }

  /** Detaches the program, even if a previous process has attached it. */
  void detach() {
    if (link != null) {
      hookLinks.detach(link);
    }
    link = null;
    attachFailed = false;
    failureReported = false;
    hookLinks.removeStale(List.of(), _ -> false);
  }

  /** Closes the file descriptor. A pinned link stays attached. */
  @Override
  public void close() {
    HookLinks.close(link == null ? List.of() : List.of(link));
  }
}

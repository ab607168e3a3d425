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
 * Keeps the program that makes records at the loopback's egress: {@code hooks/tc_sync_record.h}.
 */
final class RecordExit implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger("dev.sluice.plane.xdp");

  /** The prefix of its link's file. */
  static final String LINK = HookLinks.LINK + "records-";

  private static final int LOOPBACK = 1;

  private final PlaneMaps maps;
  private final HookLinks hookLinks;
  private @Nullable HookLink link;
  private boolean refused;

  RecordExit(PlaneMaps maps, @Nullable BpfFs fs, Path directory) {
    this.maps = maps;
    this.hookLinks = new HookLinks(fs, directory, LINK);
  }

  /** Attaches it unless it is there, and returns whether it is. A refusal stands until a detach. */
  boolean attach() {
    if (link == null && !refused) {
      try {
        link =
            hookLinks.attachEither(
                LOOPBACK, Hook.TCX_OUT, Hook.CLSACT_OUT, maps.program("sluice_record"));
      } catch (SyscallException | BpfException e) {
        refused = true;
        LOG.log(
            System.Logger.Level.WARNING,
            "the peers get no sync datagrams for new connections: {0}",
            e.getMessage());
      }
    }
    return link != null;
  }

  /** Detaches it, also that of a previous process. */
  void detach() {
    if (link != null) {
      hookLinks.detach(link);
    }
    link = null;
    refused = false;
    hookLinks.removeStale(List.of(), _ -> false);
  }

  /** Closes the descriptor; what is pinned stays attached. */
  @Override
  public void close() {
    HookLinks.close(link == null ? List.of() : List.of(link));
  }
}

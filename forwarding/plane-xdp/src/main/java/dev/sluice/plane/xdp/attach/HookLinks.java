package dev.sluice.plane.xdp.attach;

import dev.sluice.linux.SyscallException;
import dev.sluice.linux.UnsupportedKernelException;
import dev.sluice.linux.bpf.BpfException;
import dev.sluice.linux.bpf.BpfFs;
import dev.sluice.linux.bpf.BpfLink;
import dev.sluice.linux.bpf.BpfProgram;
import dev.sluice.linux.bpf.ClsactFilter;
import dev.sluice.linux.bpf.TcxChain;
import dev.sluice.linux.netlink.TcFilters;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Creates, adopts and removes the BPF links that attach programs to the hooks of network devices.
 *
 * <p>Each link is pinned in the plane's directory, under a name made of a prefix, the hook and the
 * interface index. A pinned link outlives the process. The next process adopts it and replaces its
 * program atomically, so forwarding is not interrupted. The clsact hook has no links; it uses tc
 * filters, which stay on their device without a pin.
 *
 * <p>{@link AttachmentManager}, {@link LocalTrafficHooks} and {@link SyncRecordHook} each have an
 * instance with its own prefix, and use it on the thread that owns the plane.
 */
final class HookLinks {
  private static final System.Logger LOG = System.getLogger("dev.sluice.plane.xdp");

  /** The file name prefix that all pinned links share. */
  static final String PIN_PREFIX = "link-";

  /**
   * A program that is attached to a device. The link is null for the clsact hooks, which use a tc
   * filter.
   */
  record HookLink(int ifindex, BpfHook hook, @Nullable BpfLink link) {
    /**
     * Returns whether the program is no longer attached, as after {@code bpftool link detach} or
     * {@code tc qdisc del}. The kernel sends no notification for a link.
     */
    boolean isDetached() {
      return link == null
          ? !ClsactFilter.isAttached(ifindex, hook == BpfHook.CLSACT_OUT)
          : link.info().ifindex() == 0;
    }
  }

  private final @Nullable BpfFs fs;
  private final Path directory;
  private final String prefix;
  private TcxChain.Position tcxPosition = TcxChain.Position.LAST;

  /**
   * Creates a manager for the links with one file name prefix.
   *
   * @param fs the BPF file system, or null if links are not to be pinned
   * @param prefix the beginning of the file names of these links
   */
  HookLinks(@Nullable BpfFs fs, Path directory, String prefix) {
    this.fs = fs;
    this.directory = directory;
    this.prefix = prefix;
  }

  private Path pinPath(int ifindex, BpfHook hook) {
    return directory.resolve(prefix + hook.label() + "-" + ifindex);
  }

  /**
   * Attaches a program to a hook. If a previous process has pinned a link there, the method
   * replaces that link's program.
   */
  HookLink attach(int ifindex, BpfHook hook, BpfProgram program) {
    BpfLink adopted = adoptPinned(ifindex, hook, program);
    if (adopted != null) {
      return new HookLink(ifindex, hook, adopted);
    }
    BpfLink created =
        switch (hook) {
          case XDP_NATIVE -> BpfLink.attachXdp(program, ifindex, BpfLink.Mode.NATIVE);
          case XDP_GENERIC -> BpfLink.attachXdp(program, ifindex, BpfLink.Mode.GENERIC);
          case TCX -> new TcxChain(ifindex, false).attach(program, tcxPosition);
          case TCX_OUT -> new TcxChain(ifindex, true).attach(program, tcxPosition);
          case CLSACT -> {
            ClsactFilter.attachIngress(program, ifindex);
            yield null;
          }
          case CLSACT_OUT -> {
            ClsactFilter.attachEgress(program, ifindex);
            yield null;
          }
        };
    if (created != null && fs != null) {
      try {
        fs.pin(created.fd(), pinPath(ifindex, hook));
      } catch (RuntimeException e) {
        // The link would keep the hook occupied, and nothing could detach it.
        created.close();
        throw e;
      }
    }
    return new HookLink(ifindex, hook, created);
  }

  /**
   * Attaches a program to the newer hook, or to the older hook if the kernel does not support the
   * newer one.
   */
  HookLink attachWithFallback(int ifindex, BpfHook newer, BpfHook older, BpfProgram program) {
    try {
      return attach(ifindex, newer, program);
    } catch (UnsupportedKernelException e) {
      return attach(ifindex, older, program);
    }
  }

  /** Sets whether new tcx links run before or after the other tcx programs of a device. */
  void tcxPosition(TcxChain.Position position) {
    tcxPosition = position;
  }

  /**
   * Moves a tcx link to the configured position without interrupting traffic, unless it is already
   * there. Returns the link that the caller must keep.
   */
  HookLink reposition(HookLink hookLink) {
    BpfLink old = hookLink.link;
    if (old == null || hookLink.hook.isXdp()) {
      return hookLink;
    }
    var chain = new TcxChain(hookLink.ifindex, hookLink.hook == BpfHook.TCX_OUT);
    HookLink result = hookLink;
    try {
      int id = old.info().programId();
      List<Integer> ids =
          tcxPosition == TcxChain.Position.FIRST ? chain.programs() : chain.programs().reversed();
      try (BpfProgram program = ids.indexOf(id) > 0 ? BpfProgram.byId(id) : null) {
        if (program != null) {
          BpfLink moved = chain.move(old, program, tcxPosition);
          result = new HookLink(hookLink.ifindex, hookLink.hook, moved);
          old.close();
          if (fs != null) {
            boolean _ = fs.unpin(pinPath(hookLink.ifindex, hookLink.hook));
            fs.pin(moved.fd(), pinPath(hookLink.ifindex, hookLink.hook));
          }
        }
      }
    } catch (SyscallException | BpfException e) {
      if (result.equals(hookLink) && e instanceof SyscallException call && call.isTransient()) {
        throw call; // Nothing has moved, so the caller can try again.
      }
      LOG.log(
          System.Logger.Level.WARNING,
          "cannot move the plane among other tcx programs: {0}",
          e.getMessage());
    }
    return result;
  }

  /**
   * Adopts the pinned link of a previous process and makes it run this program. Returns null if
   * there is no usable link.
   */
  private @Nullable BpfLink adoptPinned(int ifindex, BpfHook hook, BpfProgram program) {
    if (fs == null) {
      return null;
    }
    OptionalInt fd = fs.get(pinPath(ifindex, hook));
    if (fd.isEmpty()) {
      return null;
    }
    BpfLink link = BpfLink.adopt(fd.getAsInt());
    try {
      BpfLink.LinkInfo info = link.info();
      if (info.ifindex() == ifindex) {
        if (info.programId() != program.info().id()) {
          link.update(program);
        }
        return link;
      }
    } catch (SyscallException e) {
      if (e.isTransient()) {
        link.close();
        throw e; // The link stays pinned, and goes on forwarding.
      }
      LOG.log(
          System.Logger.Level.WARNING,
          "a program is attached again, as its link cannot be taken over: {0}",
          e.getMessage());
    }
    link.close();
    boolean _ = fs.unpin(pinPath(ifindex, hook));
    return null;
  }

  /**
   * Returns whether the pinned link at the device's hook runs this program, whichever process
   * created the link.
   */
  boolean isAttached(int ifindex, BpfHook hook, BpfProgram.ProgramInfo program) {
    OptionalInt fd = fs == null ? OptionalInt.empty() : fs.get(pinPath(ifindex, hook));
    if (fd.isEmpty()) {
      return false;
    }
    try (BpfLink link = BpfLink.adopt(fd.getAsInt())) {
      return link.info().programId() == program.id();
    }
  }

  /** Returns the interface indexes of the devices that have a pinned link at this hook. */
  Set<Integer> pinnedDevices(BpfHook hook) {
    Set<Integer> ifindexes = new HashSet<>();
    BpfFs bpfFs = fs;
    if (bpfFs == null) {
      return ifindexes;
    }
    for (String file : bpfFs.list(directory)) {
      if (file.matches(prefix + hook.label() + "-[0-9]+")) {
        bpfFs
            .get(directory.resolve(file))
            .ifPresent(fd -> {
              try (BpfLink link = BpfLink.adopt(fd)) {
                ifindexes.add(link.info().ifindex());
              }
            });
      }
    }
    ifindexes.remove(0); // a link whose device is gone reports index 0
    return ifindexes;
  }

  /**
   * Returns whether a device has one of sluice's filters at its clsact ingress. Such filters belong
   * to the device and have no pin.
   */
  static boolean hasClsactFilter(int ifindex) {
    try {
      return TcFilters.ingress(ifindex).stream().anyMatch(f -> f.name().startsWith("sluice_"));
    } catch (SyscallException e) {
      if (e.isTransient()) {
        throw e;
      }
      return false; // the device has just been removed
    }
  }

  void detach(HookLink hookLink) {
    if (fs != null) {
      boolean _ = fs.unpin(pinPath(hookLink.ifindex, hookLink.hook));
    }
    BpfLink link = hookLink.link;
    if (link != null) {
      detach(link, "the device with index " + hookLink.ifindex);
    } else if (hookLink.hook == BpfHook.CLSACT_OUT) {
      boolean _ = ClsactFilter.detachEgress(hookLink.ifindex);
    } else {
      boolean _ = ClsactFilter.detachIngress(hookLink.ifindex);
    }
  }

  private static void detach(BpfLink link, String description) {
    try (link) {
      if (link.info().ifindex() != 0) {
        link.detach();
      }
    } catch (SyscallException e) {
      LOG.log(System.Logger.Level.DEBUG, "detach from {0}: {1}", description, e.getMessage());
    }
  }

  /**
   * Detaches and unpins the links of a previous process that this process does not use.
   *
   * @param isManagedElsewhere selects the file names that belong to another class and must be kept
   */
  void removeStale(Collection<HookLink> used, Predicate<String> isManagedElsewhere) {
    BpfFs bpfFs = fs;
    if (bpfFs == null) {
      return;
    }
    for (String file : bpfFs.list(directory)) {
      Path path = directory.resolve(file);
      if (!file.startsWith(prefix)
          || isManagedElsewhere.test(file)
          || used.stream().anyMatch(p -> pinPath(p.ifindex, p.hook).equals(path))) {
        continue;
      }
      OptionalInt fd = bpfFs.get(path);
      boolean _ = bpfFs.unpin(path);
      if (fd.isPresent()) {
        detach(BpfLink.adopt(fd.getAsInt()), file);
      }
    }
  }

  /** Closes the file descriptors. Pinned links stay attached. */
  static void close(Collection<HookLink> hookLinks) {
    for (HookLink hookLink : hookLinks) {
      BpfLink link = hookLink.link;
      if (link != null) {
        link.close();
      }
    }
  }
}

package dev.sluice.plane.xdp.attach;

import dev.sluice.linux.SyscallException;
import dev.sluice.linux.UnsupportedKernelException;
import dev.sluice.linux.bpf.BpfException;
import dev.sluice.linux.bpf.BpfFs;
import dev.sluice.linux.bpf.BpfLink;
import dev.sluice.linux.bpf.BpfProgram;
import dev.sluice.linux.bpf.Clsact;
import dev.sluice.linux.bpf.Tcx;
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
 * Attaches programs to the hooks of devices. Links are pinned and outlive the process; the next one
 * takes them over and exchanges the program without a gap.
 */
final class HookLinks {
  private static final System.Logger LOG = System.getLogger("dev.sluice.plane.xdp");

  /** The prefix of the files of pinned links. */
  static final String LINK = "link-";

  /** A program on a device; at clsact there is no link. */
  record HookLink(int ifindex, Hook hook, @Nullable BpfLink link) {}

  private final @Nullable BpfFs fs;
  private final Path directory;
  private final String prefix;
  private Tcx.Place place = Tcx.Place.LAST;

  /**
   * @param fs null: nothing is pinned
   * @param prefix what these links' files begin with
   */
  HookLinks(@Nullable BpfFs fs, Path directory, String prefix) {
    this.fs = fs;
    this.directory = directory;
    this.prefix = prefix;
  }

  private Path pin(int ifindex, Hook hook) {
    return directory.resolve(prefix + hook.label() + "-" + ifindex);
  }

  /** Attaches a program, in place of a previous process's. */
  HookLink attach(int ifindex, Hook hook, BpfProgram program) {
    BpfLink kept = adoptPinned(ifindex, hook, program);
    if (kept != null) {
      return new HookLink(ifindex, hook, kept);
    }
    BpfLink made =
        switch (hook) {
          case XDP_NATIVE -> BpfLink.attachXdp(program, ifindex, BpfLink.Mode.NATIVE);
          case XDP_GENERIC -> BpfLink.attachXdp(program, ifindex, BpfLink.Mode.GENERIC);
          case TCX -> new Tcx(ifindex, false).attach(program, place);
          case TCX_OUT -> new Tcx(ifindex, true).attach(program, place);
          case CLSACT -> {
            Clsact.attachIngress(program, ifindex);
            yield null;
          }
          case CLSACT_OUT -> {
            Clsact.attachEgress(program, ifindex);
            yield null;
          }
        };
    if (made != null && fs != null) {
      fs.pin(made.fd(), pin(ifindex, hook));
    }
    return new HookLink(ifindex, hook, made);
  }

  /** The same, at the older hook where the kernel lacks the newer one. */
  HookLink attachEither(int ifindex, Hook newer, Hook older, BpfProgram program) {
    try {
      return attach(ifindex, newer, program);
    } catch (UnsupportedKernelException e) {
      return attach(ifindex, older, program);
    }
  }

  /** Sets where new links go among other tcx programs. */
  void place(Tcx.Place next) {
    place = next;
  }

  /** Moves a link to that place without a gap, unless it is there; returns the one to keep. */
  HookLink arrange(HookLink hookLink) {
    BpfLink old = hookLink.link;
    if (old == null || hookLink.hook.isXdp()) {
      return hookLink;
    }
    var chain = new Tcx(hookLink.ifindex, hookLink.hook == Hook.TCX_OUT);
    HookLink kept = hookLink;
    try {
      int id = old.info().programId();
      List<Integer> ids = place == Tcx.Place.FIRST ? chain.programs() : chain.programs().reversed();
      try (BpfProgram program = ids.indexOf(id) > 0 ? BpfProgram.byId(id) : null) {
        if (program != null) {
          BpfLink moved = chain.move(old, program, place);
          kept = new HookLink(hookLink.ifindex, hookLink.hook, moved);
          old.close();
          if (fs != null) {
            boolean _ = fs.unpin(pin(hookLink.ifindex, hookLink.hook));
            fs.pin(moved.fd(), pin(hookLink.ifindex, hookLink.hook));
          }
        }
      }
    } catch (SyscallException | BpfException e) {
      LOG.log(
          System.Logger.Level.WARNING,
          "cannot move the plane among other tcx programs: {0}",
          e.getMessage());
    }
    return kept;
  }

  /** A previous process's link, updated to this program; null: none. */
  private @Nullable BpfLink adoptPinned(int ifindex, Hook hook, BpfProgram program) {
    if (fs == null) {
      return null;
    }
    OptionalInt fd = fs.get(pin(ifindex, hook));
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
      LOG.log(
          System.Logger.Level.WARNING,
          "a program is attached again, as its link cannot be taken over: {0}",
          e.getMessage());
    }
    link.close();
    boolean _ = fs.unpin(pin(ifindex, hook));
    return null;
  }

  /** Whether this program is attached to the device's hook, by whichever process. */
  boolean has(int ifindex, Hook hook, BpfProgram.ProgramInfo program) {
    OptionalInt fd = fs == null ? OptionalInt.empty() : fs.get(pin(ifindex, hook));
    if (fd.isEmpty()) {
      return false;
    }
    try (BpfLink link = BpfLink.adopt(fd.getAsInt())) {
      return link.info().programId() == program.id();
    }
  }

  /** The devices with a pinned link at this hook. */
  Set<Integer> pinnedDevices(Hook hook) {
    Set<Integer> found = new HashSet<>();
    BpfFs pins = fs;
    if (pins == null) {
      return found;
    }
    for (String file : pins.list(directory)) {
      if (file.matches(prefix + hook.label() + "-[0-9]+")) {
        pins.get(directory.resolve(file))
            .ifPresent(fd -> {
              try (BpfLink link = BpfLink.adopt(fd)) {
                found.add(link.info().ifindex());
              }
            });
      }
    }
    found.remove(0); // its device is gone
    return found;
  }

  /** Whether a device has a filter of ours at clsact. Those belong to it, and are not pinned. */
  static boolean hasFilter(int ifindex) {
    try {
      return TcFilters.ingress(ifindex).stream().anyMatch(f -> f.name().startsWith("sluice_"));
    } catch (SyscallException _) {
      return false; // the device has just gone
    }
  }

  void detach(HookLink hookLink) {
    if (fs != null) {
      boolean _ = fs.unpin(pin(hookLink.ifindex, hookLink.hook));
    }
    BpfLink link = hookLink.link;
    if (link != null) {
      detach(link, "the device with index " + hookLink.ifindex);
    } else if (hookLink.hook == Hook.CLSACT_OUT) {
      boolean _ = Clsact.detachEgress(hookLink.ifindex);
    } else {
      boolean _ = Clsact.detachIngress(hookLink.ifindex);
    }
  }

  private static void detach(BpfLink link, String from) {
    try (link) {
      if (link.info().ifindex() != 0) {
        link.detach();
      }
    } catch (SyscallException e) {
      LOG.log(System.Logger.Level.DEBUG, "detach from {0}: {1}", from, e.getMessage());
    }
  }

  /**
   * Removes links of the process before us that this one does not use.
   *
   * @param others files that are somebody else's matter
   */
  void removeStale(Collection<HookLink> used, Predicate<String> others) {
    BpfFs pins = fs;
    if (pins == null) {
      return;
    }
    for (String file : pins.list(directory)) {
      Path at = directory.resolve(file);
      if (!file.startsWith(prefix)
          || others.test(file)
          || used.stream().anyMatch(p -> pin(p.ifindex, p.hook).equals(at))) {
        continue;
      }
      OptionalInt fd = pins.get(at);
      boolean _ = pins.unpin(at);
      if (fd.isPresent()) {
        detach(BpfLink.adopt(fd.getAsInt()), file);
      }
    }
  }

  /** Closes descriptors; what is pinned stays attached. */
  static void close(Collection<HookLink> hookLinks) {
    for (HookLink hookLink : hookLinks) {
      BpfLink link = hookLink.link;
      if (link != null) {
        link.close();
      }
    }
  }
}

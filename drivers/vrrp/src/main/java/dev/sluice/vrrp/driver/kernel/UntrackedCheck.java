package dev.sluice.vrrp.driver.kernel;

import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.RouteNetlink;
import dev.sluice.vrrp.driver.device.Interfaces;
import dev.sluice.vrrp.objects.KernelObject;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Finds out which routes and rules with {@code no_track} are missing. Tracked ones are tested by
 * adding them, which would restore these; so the kernel's tables are read, and as those may be
 * long, not by the VRRP thread. Immutable.
 */
public final class UntrackedCheck {
  /**
   * A route or rule in question.
   *
   * @param addedNanos when it was added last: the answer is out of date if it was added again
   */
  record Path(KernelObject object, long addedNanos) {}

  private final List<Path> paths;
  private final Map<Integer, String> devices;

  UntrackedCheck(List<Path> paths, Interfaces interfaces) {
    this.paths = List.copyOf(paths);
    this.devices = interfaces.links().stream().collect(Collectors.toMap(Link::index, Link::name));
  }

  List<Path> paths() {
    return paths;
  }

  /** Reads the kernel's tables; answers those of the routes and rules that they lack. */
  public Set<KernelObject> missing(RouteNetlink netlink) {
    Set<String> absent = new HashSet<>();
    Set<Integer> protocols = new HashSet<>();
    boolean rules = false;
    for (Path path : paths) {
      absent.addAll(PathSignatures.of(path.object()));
      if (path.object() instanceof KernelObject.Route(var spec)) {
        protocols.add(spec.protocol());
      } else {
        rules = true;
      }
    }
    if (rules) {
      netlink.rules().forEach(rule -> absent.remove(PathSignatures.of(rule)));
    }
    protocols.forEach(protocol -> strikeOut(netlink, protocol, absent));
    if (!protocols.isEmpty() && !absent.isEmpty()) {
      strikeOut(netlink, 0, absent); // an operator may have added it by hand
    }
    return paths.stream()
        .map(Path::object)
        .filter(object -> PathSignatures.of(object).stream().anyMatch(absent::contains))
        .collect(Collectors.toSet());
  }

  private void strikeOut(RouteNetlink netlink, int protocol, Set<String> absent) {
    netlink
        .routes(protocol, r -> PathSignatures.of(r, devices).stream().anyMatch(absent::contains))
        .forEach(route -> PathSignatures.of(route, devices).forEach(absent::remove));
  }
}

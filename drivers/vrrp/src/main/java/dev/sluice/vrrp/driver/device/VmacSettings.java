package dev.sluice.vrrp.driver.device;

import dev.sluice.linux.FileError;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.Sysctl;
import dev.sluice.linux.TemporarySysctls;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpListener;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The kernel settings that devices with a virtual MAC need, on them and on the devices under them
 * (as keepalived's vrrp_if_config.c sets them); the former settings come back when no such device
 * is left.
 */
public final class VmacSettings {
  private static final Path CONF = Path.of("/proc/sys/net/ipv4/conf");

  private final VrrpListener listener;
  private final Set<String> changed = new LinkedHashSet<>();
  private final Set<String> unfiltered = new HashSet<>();
  private final Set<String> reported = new HashSet<>();

  public VmacSettings(VrrpListener listener) {
    this.listener = listener;
  }

  /**
   * Turns the reverse path filter off for a macvlan or ipvlan of ours: the way back to a client
   * leads through the device under it, so a strict filter drops all that it receives.
   */
  public void unfilter(String name) {
    unfiltered.add(name);
    write(Sysctl.of("ipv4", name, "rp_filter"), "0");
    moveReversePathFilter();
  }

  /** Those of these devices on which the strict filter applies; from any thread. */
  public static List<String> strictlyFiltered(Collection<String> names) {
    String all = Sysctl.read(Sysctl.of("ipv4", "all", "rp_filter")).orElse("0");
    return names.stream()
        .filter(name ->
            Sysctl.read(Sysctl.of("ipv4", name, "rp_filter"))
                .filter(own -> (own.compareTo(all) > 0 ? own : all).equals("1"))
                .isPresent())
        .toList();
  }

  /** As {@link #strictlyFiltered}, but reads on only if the filter applies to the first. */
  public static List<String> strictlyFilteredIfAll(Collection<String> names) {
    return strictlyFiltered(names.stream().limit(1).toList()).isEmpty()
        ? List.of()
        : strictlyFiltered(names);
  }

  /** The device is gone; another one may get its name. */
  public void forget(String name) {
    unfiltered.remove(name);
  }

  /** A device with a virtual MAC, before it is set up. */
  public void device(String name, boolean ipv6) {
    // It answers for its own addresses only, and takes packets that carry the base's address.
    write(Sysctl.of("ipv4", name, "arp_ignore"), "1");
    write(Sysctl.of("ipv4", name, "accept_local"), "1");
    write(Sysctl.of("ipv4", name, "promote_secondaries"), "1");
    if (ipv6) {
      write(Sysctl.of("ipv6", name, "accept_ra"), "0");
      write(Sysctl.of("ipv6", name, "autoconf"), "0");
    } else {
      write(Sysctl.of("ipv6", name, "disable_ipv6"), "1");
    }
  }

  /** The device under it: it must not answer ARP for the virtual addresses. */
  public void base(String name) {
    Map<String, String> answers = new LinkedHashMap<>();
    answers.put(Sysctl.of("ipv4", name, "arp_ignore"), "1");
    answers.put(Sysctl.of("ipv4", name, "arp_filter"), "1");
    // Else its own requests name a virtual address as their sender, and teach a wrong MAC address.
    answers.put(Sysctl.of("ipv4", name, "arp_announce"), "2");
    change(answers);
  }

  /** The stricter of all.rp_filter and a device's own counts; so it moves to the devices. */
  private void moveReversePathFilter() {
    String all = Sysctl.of("ipv4", "all", "rp_filter");
    String strict = Sysctl.read(all).orElse("0");
    if (strict.equals("0")) {
      return;
    }
    Map<String, String> moved = new LinkedHashMap<>();
    for (String device : devices()) {
      String own = Sysctl.of("ipv4", device, "rp_filter");
      String present = Sysctl.read(own).orElse(strict);
      if (present.compareTo(strict) < 0 && !unfiltered.contains(device)) {
        moved.put(own, strict);
      }
    }
    moved.put(all, "0"); // last: no device is ever without
    change(moved);
    // The kernel copies a new "default" to each device whose value was never written.
    unfiltered.forEach(name -> write(Sysctl.of("ipv4", name, "rp_filter"), "0"));
  }

  private List<String> devices() {
    List<String> names = new ArrayList<>();
    try (DirectoryStream<Path> all = Files.newDirectoryStream(CONF)) {
      for (Path one : all) {
        String name = String.valueOf(one.getFileName());
        if (!name.equals("all")) {
          names.add(name);
        }
      }
    } catch (IOException e) {
      warn("the devices' settings in " + CONF + " cannot be listed: " + FileError.reason(e));
    }
    return names;
  }

  private void change(Map<String, String> values) {
    changed.addAll(values.keySet());
    try {
      TemporarySysctls.borrow(values);
    } catch (SyscallException e) {
      warn(String.valueOf(e.getMessage()));
    }
  }

  private void write(String name, String value) {
    try {
      if (Sysctl.read(name).filter(present -> !present.equals(value)).isPresent()) {
        Sysctl.write(name, value);
      }
    } catch (SyscallException e) {
      warn(String.valueOf(e.getMessage()));
    }
  }

  private void warn(String text) {
    if (reported.add(text)) {
      listener.on(new VrrpEvent.Warning("", "virtual MAC: " + text));
    }
  }

  /** Restores the former settings, the last change first. */
  public void restore() {
    TemporarySysctls.giveBack(List.copyOf(changed).reversed());
    changed.clear();
  }
}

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
 * Sets the sysctls that virtual MAC devices (macvlan or ipvlan) need, on the devices and on their
 * parent interfaces. The settings control ARP, reverse path filtering and IPv6 autoconfiguration,
 * and follow keepalived's vrrp_if_config.c.
 *
 * <p>{@code VmacManager} calls the instance methods on the VRRP thread, and calls {@link
 * #restoreUnused} when a device has been removed. A transient error is thrown, so that the caller
 * tries again. Other errors, such as a read-only /proc/sys, are reported as warnings.
 */
public final class VmacSysctls {
  private static final Path IPV4_CONF_DIR = Path.of("/proc/sys/net/ipv4/conf");

  private final VrrpListener listener;
  private final Set<String> changedSysctls = new LinkedHashSet<>();

  /** The virtual MAC devices, on which {@code rp_filter} must stay off. */
  private final Set<String> rpFilterExempt = new HashSet<>();

  private final Set<String> reportedWarnings = new HashSet<>();

  public VmacSysctls(VrrpListener listener) {
    this.listener = listener;
  }

  /**
   * Turns the reverse path filter off for a virtual MAC device. The route back to a client leads
   * through the parent interface, so a strict filter would drop everything that the device
   * receives.
   */
  public void disableRpFilter(String name) {
    rpFilterExempt.add(name);
    writeIfDifferent(Sysctl.of("ipv4", name, "rp_filter"), "0");
    moveGlobalRpFilterToDevices();
  }

  /**
   * Returns the given devices whose effective {@code rp_filter} is strict (1). The effective value
   * is the maximum of the device's value and that of {@code all}. Safe to call from any thread.
   */
  public static List<String> findStrictRpFilter(Collection<String> names) {
    String globalValue = Sysctl.read(Sysctl.of("ipv4", "all", "rp_filter")).orElse("0");
    return names.stream()
        .filter(name ->
            Sysctl.read(Sysctl.of("ipv4", name, "rp_filter"))
                .filter(deviceValue ->
                    (deviceValue.compareTo(globalValue) > 0 ? deviceValue : globalValue)
                        .equals("1"))
                .isPresent())
        .toList();
  }

  /**
   * A cheaper variant of {@link #findStrictRpFilter}, which reads the other devices only if the
   * first device has a strict filter.
   */
  public static List<String> findStrictRpFilterIfFirstHasIt(Collection<String> names) {
    return findStrictRpFilter(names.stream().limit(1).toList()).isEmpty()
        ? List.of()
        : findStrictRpFilter(names);
  }

  /** Forgets a deleted device, because an unrelated device may get its name. */
  public void forget(String name) {
    rpFilterExempt.remove(name);
  }

  /** Sets the sysctls of a virtual MAC device. Call it before the device is brought up. */
  public void configureDevice(String name, boolean ipv6) {
    // The device answers ARP only for its own addresses, and accepts packets that carry the parent
    // interface's address.
    writeIfDifferent(Sysctl.of("ipv4", name, "arp_ignore"), "1");
    writeIfDifferent(Sysctl.of("ipv4", name, "accept_local"), "1");
    writeIfDifferent(Sysctl.of("ipv4", name, "promote_secondaries"), "1");
    if (ipv6) {
      writeIfDifferent(Sysctl.of("ipv6", name, "accept_ra"), "0");
      writeIfDifferent(Sysctl.of("ipv6", name, "autoconf"), "0");
    } else {
      writeIfDifferent(Sysctl.of("ipv6", name, "disable_ipv6"), "1");
    }
  }

  /**
   * Sets the sysctls of a parent interface, which must not answer ARP for the virtual addresses.
   * Its replies would carry its own MAC address instead of the virtual one.
   */
  public void configureParent(String name) {
    setTemporarily(parentSettings(name));
  }

  private static Map<String, String> parentSettings(String name) {
    Map<String, String> arpSettings = new LinkedHashMap<>();
    arpSettings.put(Sysctl.of("ipv4", name, "arp_ignore"), "1");
    arpSettings.put(Sysctl.of("ipv4", name, "arp_filter"), "1");
    // Otherwise the parent's ARP requests could name a virtual address as their sender, and
    // neighbors would learn the wrong MAC address for it.
    arpSettings.put(Sysctl.of("ipv4", name, "arp_announce"), "2");
    return arpSettings;
  }

  /**
   * Moves the value of {@code all.rp_filter} to the individual devices, except the virtual MAC
   * devices. The kernel applies the maximum of the global and the device's value, so a device can
   * be exempt only if the global value is 0.
   */
  private void moveGlobalRpFilterToDevices() {
    String globalSysctl = Sysctl.of("ipv4", "all", "rp_filter");
    String globalValue = Sysctl.read(globalSysctl).orElse("0");
    if (globalValue.equals("0")) {
      return;
    }
    Map<String, String> moved = new LinkedHashMap<>();
    for (String device : listDevices()) {
      String deviceSysctl = Sysctl.of("ipv4", device, "rp_filter");
      String current = Sysctl.read(deviceSysctl).orElse(globalValue);
      if (current.compareTo(globalValue) < 0 && !rpFilterExempt.contains(device)) {
        moved.put(deviceSysctl, globalValue);
      }
    }
    moved.put(globalSysctl, "0"); // last, so that no other device is ever unfiltered
    setTemporarily(moved);
    // The kernel copies a changed "default" value to every device whose value was never written,
    // which may have turned the filter on for the virtual MAC devices.
    rpFilterExempt.forEach(name -> writeIfDifferent(Sysctl.of("ipv4", name, "rp_filter"), "0"));
  }

  private List<String> listDevices() {
    List<String> names = new ArrayList<>();
    try (DirectoryStream<Path> entries = Files.newDirectoryStream(IPV4_CONF_DIR)) {
      for (Path entry : entries) {
        String name = String.valueOf(entry.getFileName());
        if (!name.equals("all")) {
          names.add(name);
        }
      }
    } catch (IOException e) {
      warn(
          "the devices' settings in "
              + IPV4_CONF_DIR
              + " cannot be listed: "
              + FileError.reason(e));
    }
    return names;
  }

  private void setTemporarily(Map<String, String> values) {
    changedSysctls.addAll(values.keySet());
    try {
      TemporarySysctls.set(values);
    } catch (SyscallException e) {
      onFailure(e);
    }
  }

  private void writeIfDifferent(String name, String value) {
    try {
      if (Sysctl.read(name).filter(current -> !current.equals(value)).isPresent()) {
        Sysctl.write(name, value);
      }
    } catch (SyscallException e) {
      onFailure(e);
    }
  }

  private void onFailure(SyscallException e) {
    if (e.isTransient()) {
      throw e;
    }
    warn(String.valueOf(e.getMessage()));
  }

  private void warn(String text) {
    if (reportedWarnings.add(text)) {
      listener.on(new VrrpEvent.Warning("", "virtual MAC: " + text));
    }
  }

  /**
   * Restores the settings that no device needs any longer, in the reverse order of the changes.
   *
   * @param parents the interfaces that still carry a virtual MAC device
   */
  public void restoreUnused(Set<String> parents) {
    Set<String> needed = new HashSet<>();
    parents.forEach(parent -> needed.addAll(parentSettings(parent).keySet()));
    List<String> unused =
        changedSysctls.stream()
            .filter(name ->
                parents.isEmpty() || !(needed.contains(name) || name.endsWith("/rp_filter")))
            .toList();
    TemporarySysctls.revert(unused.reversed());
    unused.forEach(changedSysctls::remove);
  }
}

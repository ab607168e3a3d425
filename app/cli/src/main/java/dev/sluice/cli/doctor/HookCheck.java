package dev.sluice.cli.doctor;

import dev.sluice.api.status.StatusReport;
import dev.sluice.cli.doctor.HostFacts.Device;
import dev.sluice.config.model.Configuration;
import dev.sluice.lvs.Permanent;
import dev.sluice.lvs.Plane.Attachment;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/** The hook of each device, and what native XDP would gain and cost. */
final class HookCheck {
  private static final int XDP_MTU = 3498;

  private final HostFacts facts;
  private final List<String> chosen;
  private final List<Finding> findings = new ArrayList<>();
  private final List<String> candidates = new ArrayList<>();

  private HookCheck(HostFacts facts) {
    this.facts = facts;
    Configuration configuration = facts.configuration();
    chosen = configuration == null ? List.of() : configuration.lvs().nativeXdp();
  }

  /** Judges the devices by the running plane's interfaces, or else by the configuration. */
  static List<Finding> examine(HostFacts facts, List<StatusReport.Interface> running) {
    var check = new HookCheck(facts);
    for (Device device : facts.devices()) {
      running.stream()
          .filter(i -> i.name().equals(device.name()))
          .findFirst()
          .ifPresentOrElse(i -> check.actual(device, i), () -> check.expected(device));
    }
    if (!check.candidates.isEmpty()) {
      check.findings.add(
          Finding.ok(
              "native xdp",
              "helps if small packets or SYN floods saturate a CPU (%soft in 'mpstat -P"
                  + " ALL'), but hides forwarded packets from tcpdump; to use it: lvs_settings {"
                  + " native_xdp "
                  + String.join(" ", check.candidates)
                  + " }"));
    }
    return check.findings;
  }

  private void actual(Device device, StatusReport.Interface state) {
    String name = device.name();
    String hook = state.hook();
    boolean fellBack = state.reason().startsWith(Attachment.INSTEAD_OF + "xdp");
    if (hook == null) {
      findings.add(Finding.ok(name, describe(device, "not attached: " + state.reason())));
    } else if (state.reason().startsWith(Attachment.INHERITED)) {
      findings.add(
          Finding.warn(
              name,
              describe(
                  device,
                  "native XDP is still attached from the previous daemon; stopping sluice"
                      + " detaches it, which may reset the link"),
              "to keep it: lvs_settings { native_xdp " + name + " }"));
    } else if (fellBack && (device.driver() != null || chosen.contains(name))) {
      findings.add(
          Finding.warn(
              name,
              describe(device, "forwards by " + hook + " " + state.reason()),
              "if tc is fast enough, do not choose XDP for "
                  + name
                  + "; else fix the cause on the backup first, as attaching may reset the link"));
    } else if (chosen.contains(name) && !hook.equals("xdp-native")) {
      findings.add(
          Finding.warn(
              name,
              describe(device, "forwards by " + hook + " despite native_xdp: " + state.reason()),
              "reload the file, or start sluice without --xdp-mode"));
    } else if (fellBack || hook.startsWith("xdp")) {
      findings.add(
          Finding.ok(name, describe(device, "forwards by " + hook + ", " + state.reason())));
    } else {
      atTc(device, hook);
    }
    offloads(device, fellBack || "xdp-native".equals(hook));
  }

  private void expected(Device device) {
    String tc = facts.bpf().tcx() ? "tcx" : "clsact";
    boolean xdp = chosen.contains(device.name());
    if (xdp) {
      String cost = XdpDrivers.cost(Objects.requireNonNullElse(device.driver(), ""));
      String fact =
          "sluice will try native XDP, which " + cost + "; if that fails, it forwards by " + tc;
      findings.add(Finding.ok(device.name(), describe(device, fact)));
    } else {
      atTc(device, tc);
    }
    offloads(device, xdp);
  }

  private void atTc(Device device, String hook) {
    String driver = device.driver();
    String fact = "forwards by " + hook;
    if (driver != null
        && !device.stacked()
        && device.mtu() <= XDP_MTU
        && XdpDrivers.redirects(driver, facts.kernelRelease())) {
      candidates.add(device.name());
      fact += "; native XDP " + XdpDrivers.cost(driver);
    }
    findings.add(Finding.ok(device.name(), describe(device, fact)));
  }

  private static String describe(Device device, String fact) {
    return Objects.requireNonNullElse(device.driver(), "virtual")
        + (device.up() ? ": " : ", down: ")
        + fact;
  }

  private void offloads(Device device, boolean xdp) {
    String name = device.name();
    Set<String> features = Objects.requireNonNullElse(device.features(), Set.of());
    if (features.contains("large-receive-offload")) {
      findings.add(
          Finding.warn(
              name,
              "large-receive-offload is on: merged packets cannot be forwarded, and XDP refuses",
              Permanent.network("ethtool -K " + name + " lro off")));
    }
    String driver = device.driver();
    if (!xdp || driver == null) {
      return;
    }
    // virtio_net switches it off by itself when a program comes.
    if (features.contains("rx-gro-hw") && !driver.equals("virtio_net")) {
      findings.add(
          Finding.warn(
              name,
              "rx-gro-hw is on: packets merged by the card do not fit XDP",
              Permanent.network("ethtool -K " + name + " rx-gro-hw off")));
    }
    if (features.contains("rx-vlan-offload")) {
      findings.add(
          Finding.ok(
              name,
              "hides VLAN tags from XDP; if its switch port sends tagged frames, also with ID 0,"
                  + " run 'ethtool -K %s rxvlan off'".formatted(name)));
    }
    if (device.mtu() > XDP_MTU) {
      findings.add(
          Finding.warn(
              name,
              "mtu " + device.mtu() + ": many drivers refuse native XDP above about 3500",
              Permanent.network("ip link set " + name + " mtu 1500")));
    }
  }
}

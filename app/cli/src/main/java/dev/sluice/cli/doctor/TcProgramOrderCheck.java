package dev.sluice.cli.doctor;

import dev.sluice.api.status.StatusReport;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.bpf.IngressProgramOrder;
import dev.sluice.linux.bpf.IngressProgramOrder.Program;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The check of {@code sluice doctor} for other BPF programs at the tc ingress hook of the data
 * plane's devices. A program that runs before sluice can keep packets from it, and a program that
 * runs after sluice never sees forwarded packets. Both cases are warnings.
 */
public final class TcProgramOrderCheck {
  private static final String ATTACH_LAST_SETTING = "lvs_settings { attach_last 1 }";

  private TcProgramOrderCheck() {}

  /**
   * Reads the programs on each device of the running data plane.
   *
   * @param daemon the daemon's status, or null if no daemon runs
   */
  public static List<DoctorFinding> examine(@Nullable StatusReport daemon) {
    List<DoctorFinding> findings = new ArrayList<>();
    if (daemon == null) {
      return findings;
    }
    for (StatusReport.Interface device : daemon.plane().interfaces()) {
      String hook = device.hook();
      if (hook != null) {
        try {
          IngressProgramOrder.of(device.index())
              .ifPresent(o -> findings.addAll(examine(device.name(), hook.startsWith("xdp"), o)));
        } catch (SyscallException _) {
          // The device has disappeared since the daemon reported it.
        }
      }
    }
    return findings;
  }

  /**
   * Evaluates one device.
   *
   * @param xdp whether the data plane runs at XDP, so that its tc program handles only what XDP
   *     cannot
   */
  static List<DoctorFinding> examine(String device, boolean xdp, IngressProgramOrder order) {
    List<DoctorFinding> findings = new ArrayList<>();
    if (!order.before().isEmpty()) {
      findings.add(
          DoctorFinding.warn(
              device,
              "other programs run before sluice at tc, and "
                  + (xdp ? "packets that XDP cannot send itself are" : "a packet is")
                  + " forwarded only if they pass it on with TC_ACT_UNSPEC: "
                  + IngressProgramOrder.names(order.before()),
              order.tcx()
                  ? "if that is not intended: attach them after sluice; or restart sluice, without "
                      + ATTACH_LAST_SETTING
                  : "if that is not intended: give them a pref above 1308"));
    }
    List<Program> bypassed = new ArrayList<>(xdp ? order.before() : List.of());
    bypassed.addAll(order.after());
    if (!bypassed.isEmpty()) {
      findings.add(
          DoctorFinding.warn(
              device,
              "forwarded packets bypass other programs: " + IngressProgramOrder.names(bypassed),
              "if they have to see these packets: "
                  + reorderRemedy(xdp, order, bypassed)
                  + "; to block clients by address, use 'deny' or 'allow' in the virtual_server instead"));
    }
    return findings;
  }

  /**
   * Returns the steps that make the bypassed programs run before sluice. Without tcx, they need a
   * preference below 1308, which is that of sluice's tc filter.
   */
  private static String reorderRemedy(
      boolean xdp, IngressProgramOrder order, List<Program> bypassed) {
    List<String> steps =
        new ArrayList<>(
            xdp ? List.of("leave native XDP (no native_xdp, or --xdp-mode tc)") : List.of());
    if (!order.tcx()) {
      steps.add("give them a pref below 1308");
    } else {
      if (bypassed.stream().anyMatch(p -> !p.tcx())) {
        steps.add("replace tc filters by tcx programs, which run first");
      }
      steps.add(ATTACH_LAST_SETTING);
    }
    return String.join(", and ", steps);
  }
}

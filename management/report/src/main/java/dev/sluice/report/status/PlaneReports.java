package dev.sluice.report.status;

import dev.sluice.api.OpenEnum;
import dev.sluice.api.status.PlaneType;
import dev.sluice.api.status.StatusReport;
import dev.sluice.lvs.Plane;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The plane part of the status. */
final class PlaneReports {
  private PlaneReports() {}

  /**
   * The forwarding plane.
   *
   * @param plane null: nothing does
   * @param note the reason, or the fault; null: none
   * @param reason why it is of its kind
   * @param failed whether it should forward more than it does
   */
  static StatusReport.Plane of(
      @Nullable Plane plane,
      @Nullable String note,
      @Nullable String reason,
      boolean failed,
      List<StatusReport.LocalPorts> localPorts) {
    if (plane == null) {
      return new StatusReport.Plane(
          PlaneType.NONE,
          "none",
          /* adopted= */ false,
          List.of(),
          Map.of(),
          note,
          /* table= */ null,
          failed,
          /* localPorts= */ null,
          /* reason= */ null,
          /* untold= */ null);
    }
    Plane.Status status = plane.status();
    Plane.TableUse use = plane.tableUse();
    var interfaces = new ArrayList<StatusReport.Interface>();
    for (Plane.Attachment a : status.interfaces()) {
      interfaces.add(new StatusReport.Interface(a.name(), a.index(), a.hook(), a.reason()));
    }
    return new StatusReport.Plane(
        OpenEnum.of(PlaneType.class, status.kind()),
        status.mode(),
        status.adopted(),
        interfaces,
        new TreeMap<>(status.verdicts()),
        note,
        use == null
            ? null
            : new StatusReport.ConnectionTable(use.entries(), use.places(), use.full()),
        failed,
        localPorts.isEmpty() ? null : localPorts,
        reason,
        status.untold());
  }
}

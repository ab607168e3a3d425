package dev.sluice.vrrp.simulation;

import dev.sluice.vrrp.machine.VrrpRouter.GroupSpec;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A router as the judge sees it: the events it was given, and a {@link CheckedInstance} for each
 * instance.
 */
final class CheckedRouter {
  final ClusterSpec.Router spec;
  final CheckedInstance[] seats;
  final Set<String> devicesDown = new HashSet<>();
  boolean running;
  boolean frozen;

  CheckedRouter(int index, ClusterSpec.Router spec) {
    this.spec = spec;
    seats = new CheckedInstance[spec.instances().size()];
    for (int i = 0; i < seats.length; i++) {
      seats[i] = new CheckedInstance(index, i, spec.instances().get(i));
    }
  }

  /** The instance's own device fails. */
  boolean broken(CheckedInstance seat) {
    String device = seat.spec.device();
    return device != null && seat.spec.trackPrimary() && devicesDown.contains(device);
  }

  /** The device of the instance fails, or that of another member. */
  boolean faulty(CheckedInstance seat) {
    for (CheckedInstance mate : mates(seat)) {
      if (broken(mate)) {
        return true;
      }
    }
    return false;
  }

  /** The members of its group with itself; itself alone without a group. */
  List<CheckedInstance> mates(CheckedInstance seat) {
    GroupSpec group = group(seat);
    return group == null ? List.of(seat) : Arrays.asList(seats);
  }

  @Nullable GroupSpec group(CheckedInstance seat) {
    return spec.groups().isEmpty() ? null : spec.groupOf(seat.settings.name());
  }

  /** The instance's name, for people. */
  String name(CheckedInstance seat) {
    return spec.name() + " " + seat.settings.name();
  }

  Violation violation(CheckedInstance seat, String what) {
    return new Violation(name(seat) + ": " + what);
  }
}

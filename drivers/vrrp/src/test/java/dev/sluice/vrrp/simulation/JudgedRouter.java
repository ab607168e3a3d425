package dev.sluice.vrrp.simulation;

import dev.sluice.vrrp.machine.VrrpRouter.GroupSpec;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A router as the judge sees it: the events it was given, and a {@link JudgedInstance} for each
 * instance.
 */
final class JudgedRouter {
  final ClusterSpec.Router spec;
  final JudgedInstance[] seats;
  final Set<String> devicesDown = new HashSet<>();
  boolean running;
  boolean frozen;

  JudgedRouter(int index, ClusterSpec.Router spec) {
    this.spec = spec;
    seats = new JudgedInstance[spec.instances().size()];
    for (int i = 0; i < seats.length; i++) {
      seats[i] = new JudgedInstance(index, i, spec.instances().get(i));
    }
  }

  /** The instance's own device fails. */
  boolean broken(JudgedInstance seat) {
    String device = seat.spec.device();
    return device != null && seat.spec.trackPrimary() && devicesDown.contains(device);
  }

  /** The device of the instance fails, or that of another member. */
  boolean faulty(JudgedInstance seat) {
    for (JudgedInstance mate : mates(seat)) {
      if (broken(mate)) {
        return true;
      }
    }
    return false;
  }

  /** The members of its group with itself; itself alone without a group. */
  List<JudgedInstance> mates(JudgedInstance seat) {
    GroupSpec group = group(seat);
    return group == null ? List.of(seat) : Arrays.asList(seats);
  }

  @Nullable GroupSpec group(JudgedInstance seat) {
    return spec.groups().isEmpty() ? null : spec.groupOf(seat.settings.name());
  }

  /** The instance's name, for people. */
  String name(JudgedInstance seat) {
    return spec.name() + " " + seat.settings.name();
  }

  Violation violation(JudgedInstance seat, String what) {
    return new Violation(name(seat) + ": " + what);
  }
}

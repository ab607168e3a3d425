package dev.sluice.plane.xdp;

import dev.sluice.plane.xdp.options.PlaneOptions;
import dev.sluice.plane.xdp.options.XdpMode;

/** A plane on the devices of a {@link ForwardNet}'s director. To be used on that one's thread. */
record ForwardPlane(XdpPlane plane, LoadedPrograms programs) implements AutoCloseable {
  static ForwardPlane open(XdpMode mode) {
    return open(Rig.options(mode));
  }

  static ForwardPlane open(PlaneOptions options) {
    XdpPlane.Environment setting = new XdpPlane.Environment(false, true, false);
    LoadedPrograms programs = LoadedPrograms.take(options, setting);
    return new ForwardPlane(programs.plane(options, setting), programs);
  }

  @Override
  public void close() {
    // A process that another test is just starting has the links open, too, and would keep them.
    plane.remove();
    programs.close();
  }
}

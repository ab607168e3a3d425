package dev.sluice.plane.xdp;

import dev.sluice.plane.xdp.maps.CpuArchitecture;
import org.junit.jupiter.api.Tag;

/** The same races with the programs of the other processor, which run here, too. */
@Tag("rest")
class OtherMachineRaceTest extends RaceTest {
  @Override
  CpuArchitecture machine() {
    return Rig.otherMachine();
  }
}

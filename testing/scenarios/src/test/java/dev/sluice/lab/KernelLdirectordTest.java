package dev.sluice.lab;

import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The scenario of {@link LdirectordTest} on the kernel's IPVS. */
@Tag("netns")
@Tag("ipvs")
@Tag("long")
@ExtendWith(InKernelWithIpvs.class)
class KernelLdirectordTest {
  @Test
  void itsServicesSurviveARestart(Lab lab) throws IOException {
    LdirectordTest.driveThroughARestart(lab, "ipvs");
  }
}

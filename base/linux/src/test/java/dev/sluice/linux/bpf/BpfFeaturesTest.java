package dev.sluice.linux.bpf;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.linux.Errno;
import dev.sluice.linux.KernelVersion;
import org.junit.jupiter.api.Test;

class BpfFeaturesTest {
  @Test
  void aNewKernelHasAtomics() {
    assumeTrue(KernelVersion.current().atLeast(5, 18), "an older kernel may have them or not");
    assertThat(BpfFeatures.atomics()).isTrue();
  }

  /** A daemon without free file descriptors would else be told to get a newer kernel. */
  @Test
  void onlyAnUnknownInstructionMeansThatItHasNone() {
    assertThat(BpfFeatures.isUnknown(-Errno.EINVAL)).isTrue();
    assertThat(BpfFeatures.isUnknown(-Errno.ENOMEM)).isFalse();
    assertThat(BpfFeatures.isUnknown(-Errno.EPERM)).isFalse();
    assertThat(BpfFeatures.isUnknown(-24)).as("EMFILE").isFalse();
    assertThat(BpfFeatures.isUnknown(7)).as("a descriptor").isFalse();
  }
}

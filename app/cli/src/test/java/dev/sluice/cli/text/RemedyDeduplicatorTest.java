package dev.sluice.cli.text;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RemedyDeduplicatorTest {
  @Test
  void aReferenceNeverLeadsToAnotherRemedyOfTheSameSubject() {
    var remedies = new RemedyDeduplicator();
    assertThat(remedies.remedyOrReference("allow", "firewall")).isEqualTo("allow");
    assertThat(remedies.remedyOrReference("deny", "firewall")).isEqualTo("deny");
    assertThat(remedies.remedyOrReference("allow", "firewall")).isEqualTo("allow");
    assertThat(remedies.remedyOrReference("allow", "firewall"))
        .isEqualTo("the same as for firewall above");
  }
}

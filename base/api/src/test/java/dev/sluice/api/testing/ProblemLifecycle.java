package dev.sluice.api.testing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import java.util.List;
import java.util.function.Supplier;

/** Follows one problem through a test, from its cause to its end. */
public record ProblemLifecycle(Problem problem, Supplier<List<Problem>> source) {
  /** Asserts that the source has a well-formed problem with this code now. */
  public static ProblemLifecycle raised(ProblemCode code, Supplier<List<Problem>> source) {
    List<Problem> all = source.get();
    assertThat(all).extracting(Problem::code).contains(code.wireName());
    Problem problem = all.stream().filter(p -> p.is(code)).findFirst().orElseThrow();
    assertThat(problem.severity())
        .as("no worse than the reference says")
        .isGreaterThanOrEqualTo(code.severity());
    assertThat(problem.summary()).isNotBlank().doesNotContainIgnoringCase("remedy:");
    assertThat(problem.remedy()).isNotBlank();
    if (problem.remedy().contains("sysctl -w")) {
      assertThat(problem.remedy()).as("survives a reboot").contains("/etc/sysctl.d");
    }
    return new ProblemLifecycle(problem, source);
  }

  /** Asserts that the source no longer has it. */
  public void assertEnded() {
    assertThat(source.get()).extracting(Problem::key).doesNotContain(problem.key());
  }
}

package dev.sluice.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.spi.ToolProvider;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The verdict of {@code ./dev test}: tools/TestReport.java on reports that the test writes. */
class TestReportTest {
  private static final String PASSED_AND_SKIPPED =
      """
      <testcase name="passes" classname="a.KernelTest"/>
      <testcase name="tags(Lab)[1]" classname="a.KernelTest"><skipped message="no VLANs"/></testcase>
      <testcase name="tags(Lab)[2]" classname="a.KernelTest"><skipped message="no root"/></testcase>
      <testcase name="tagsTwice" classname="a.KernelTest"><skipped message="no VLANs"/></testcase>
      """;

  @TempDir private Path checkout = Path.of("");

  @TempDir private static Path classes = Path.of("");

  @BeforeAll
  static void compileOnce() {
    String[] words = {"-proc:none", "-d", classes.toString(), "../../tools/TestReport.java"};
    assertThat(ToolProvider.findFirst("javac").orElseThrow().run(System.out, System.err, words))
        .isZero();
  }

  @Test
  void skippedTestsAreListed() throws Exception {
    assertThat(report(PASSED_AND_SKIPPED, false))
        .contains("skipped 2: no VLANs")
        .endsWith("1 passed, 0 failed, 3 skipped\nstatus 0");
  }

  @Test
  void inCiASkipFailsUnlessTheListHasBothItsTestAndItsReason() throws Exception {
    assertThat(report(PASSED_AND_SKIPPED, true))
        .contains("testing/expected-skips: no root", "FAILED KernelTest#tagsTwice")
        .endsWith("1 passed, 2 failed, 1 skipped\nstatus 1");
  }

  @Test
  void aDistributionCanExpectFurtherSkipsOfAnyTest() throws Exception {
    String id = osProperty("ID");
    Path testing = Files.createDirectories(checkout.resolve("testing"));
    Files.writeString(testing.resolve("expected-skips-" + id), "*  no root\n");
    Files.writeString(testing.resolve("expected-skips-another"), "*  no VLANs\n");
    assertThat(report(PASSED_AND_SKIPPED, true))
        .endsWith("1 passed, 1 failed, 2 skipped\nstatus 1");
  }

  @Test
  void oneReleaseOfADistributionCanExpectFurtherSkips() throws Exception {
    String list = "expected-skips-" + osProperty("ID") + "-";
    Path testing = Files.createDirectories(checkout.resolve("testing"));
    Files.writeString(testing.resolve(list + osProperty("VERSION_ID")), "*  no root\n");
    Files.writeString(testing.resolve(list + "1"), "*  no VLANs\n");
    assertThat(report(PASSED_AND_SKIPPED, true))
        .endsWith("1 passed, 1 failed, 2 skipped\nstatus 1");
  }

  private static String osProperty(String name) throws Exception {
    String release = Files.readString(Path.of("/etc/os-release"));
    Matcher value = Pattern.compile("(?m)^" + name + "=\"?([^\"\n]*)").matcher(release);
    return value.find() ? value.group(1) : "";
  }

  @Test
  void failuresAndErrorsFailTheRun() throws Exception {
    String broken =
        """
        <testcase name="fails" classname="a.KernelTest"><failure>expected 2
        \tat org.junit.Runner.run
        \tat a.Helper.count</failure><system-err>the daemon's log</system-err></testcase>
        <testcase name="throws" classname="a.KernelTest"><error>no such file</error></testcase>
        """;
    assertThat(report(PASSED_AND_SKIPPED + broken, false))
        .contains("KernelTest#fails\n    the daemon's log\n    expected 2\n    \tat a.Helper.count")
        .contains("FAILED KernelTest#fails\nFAILED KernelTest#throws\n")
        .endsWith("1 passed, 2 failed, 3 skipped\nstatus 1");
  }

  @Test
  void aFailureOutsideTheTestsFailsTheRun() throws Exception {
    assertThat(report(PASSED_AND_SKIPPED, false, "the guest"))
        .contains("FAILED the guest\n")
        .endsWith("the cost\n1 passed, 1 failed, 3 skipped\nstatus 1");
  }

  @Test
  void theTimesOfPassedTestsAreSummedByMethod() throws Exception {
    report(
        """
        <testcase name="quick" classname="a.KernelTest" time="0.5"/>
        <testcase name="slow(Lab)[1]" classname="a.KernelTest" time="1,000.25"/>
        <testcase name="slow(Lab)[2]" classname="a.KernelTest" time="2.25"/>
        <testcase name="fails" classname="a.KernelTest" time="9"><failure/></testcase>
        """,
        false);
    assertThat(checkout.resolve(".build/test-times"))
        .hasContent("1002.5 a/KernelTest#slow\n0.5 a/KernelTest#quick");
  }

  @Test
  void aRunWithoutTestsFails() throws Exception {
    assertThat(report("", false)).endsWith("0 passed, 0 failed, 0 skipped\nstatus 1");
  }

  private String report(String tests, boolean ci, String... failures) throws Exception {
    Path reports = Files.createDirectories(checkout.resolve("testing/a/target/surefire-reports"));
    Files.writeString(
        reports.resolve("TEST-a.KernelTest.xml"),
        "<testsuite name='a.KernelTest' time='1.5'>" + tests + "</testsuite>");
    Files.writeString(checkout.resolve("testing/expected-skips"), "KernelTest#tags  no VLANs\n");
    Path output = checkout.resolve("output");
    var builder =
        new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:TieredStopAtLevel=1",
            "--class-path=" + classes,
            "TestReport",
            checkout.toString(),
            "the cost");
    builder.command().addAll(List.of(failures));
    builder.environment().put("CI", Boolean.toString(ci));
    int status =
        builder.redirectErrorStream(true).redirectOutput(output.toFile()).start().waitFor();
    return Files.readString(output) + "status " + status;
  }
}

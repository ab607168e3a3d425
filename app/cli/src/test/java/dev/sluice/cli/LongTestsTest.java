package dev.sluice.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The long tests that tools/long-tests adds to the second tier, in a small checkout. */
class LongTestsTest {
  private static final Path TOOL = Path.of("../../tools/long-tests").toAbsolutePath();
  private static final String TAG = "@Tag(\"long\")";
  private static final String WHOLE = TAG + "\nclass Slow {}\n";
  private static final String MIXED =
      """
      class MixedTest {
        @Test
        void quick() {}

        @Test
        LONG
        void first() {
          one();

          two();
        }

        /** A comment. */
        LONG
        @ParameterizedTest
        void second(int number) {
          three();
        }
      }
      """
          .replace("LONG", TAG);

  @TempDir private Path folder = Path.of("");
  private Path checkout = Path.of("");

  /** Twenty commits have not changed any test. */
  @BeforeEach
  void commitOldTests() throws Exception {
    checkout = Files.createDirectory(folder.resolve("checkout"));
    write("testing/long-times", "# Seconds\n");
    writeTest("MixedTest", MIXED);
    writeTest("SlowTest", WHOLE);
    shell("git init -q");
    commit(21);
  }

  @Test
  void aChangedTestRunsForTwentyCommits() throws Exception {
    assertThat(choose()).isEmpty();
    writeTest("SlowTest", WHOLE + "// changed\n");
    assertThat(choose()).as("before the commit").containsExactly("a/SlowTest");
    commit(20);
    assertThat(choose()).containsExactly("a/SlowTest");
    commit(1);
    assertThat(choose()).isEmpty();
  }

  @Test
  void aNewTestRunsAndADeletedOneDoesNot() throws Exception {
    writeTest("NewTest", WHOLE);
    shell("git rm -q app/a/src/test/java/a/SlowTest.java");
    assertThat(choose()).containsExactly("a/NewTest");
  }

  @Test
  void theBudgetGoesFirstToTheChangedMethodAndTheOthersAreNamed() throws Exception {
    write("testing/long-times", "250 a/MixedTest#first\r\n250 a/MixedTest#second\r\n");
    writeTest("MixedTest", MIXED.replace("three();", "four();"));
    assertThat(choose()).containsExactly("a/MixedTest#second");
    assertThat(folder.resolve("err"))
        .content()
        .containsPattern("left out .*\n  a.MixedTest#first ");

    writeTest("MixedTest", MIXED.replace("    one();\n", ""));
    assertThat(choose()).containsExactly("a/MixedTest#first");
  }

  @Test
  void theNewestChangeComesFirstAndATestThatIsTooLongLeavesRoomForOthers() throws Exception {
    write("testing/long-times", "10000 a/LongestTest\n");
    for (String name : List.of("OlderTest", "RecentTest", "LongestTest")) {
      writeTest(name, WHOLE);
      commit(1);
    }
    assertThat(choose()).containsExactly("a/RecentTest", "a/OlderTest");
  }

  @Test
  void theTestsOfAChangedModuleGetWhatTheChangedTestsLeave() throws Exception {
    write("testing/long-times", "200 a/MixedTest#first\n200 b/OtherTest\n");
    write("app/b/src/test/java/b/OtherTest.java", WHOLE);
    write("app/c/src/test/java/c/UntouchedTest.java", WHOLE);
    commit(21);
    write("app/a/src/main/java/a/A.java", "");
    write("app/d/src/main/java/d/WithoutTests.java", "");
    assertThat(choose()).containsExactly("a/MixedTest#first", "a/MixedTest#second", "a/SlowTest");

    write("app/b/src/test/java/b/OtherTest.java", WHOLE + "// changed\n");
    writeTest("SlowTest", WHOLE + "// changed\n");
    assertThat(choose()).containsExactly("a/SlowTest", "b/OtherTest", "a/MixedTest#second");
  }

  @Test
  void aTagInAnUnusualPlaceIsNotMissed() throws Exception {
    writeTest("FactoryTest", "  " + TAG + "\n  Stream<DynamicTest> made() {}\n  void quick() {}\n");
    writeTest("InnerTest", "  " + TAG + "\n  class Inner {\n    void slow() {}\n  }\n");
    writeTest("LineTest", "  @Test " + TAG + " void slow() {}\n");
    assertThat(choose()).containsExactly("a/FactoryTest#made", "a/InnerTest", "a/LineTest");
  }

  @Test
  void aShallowCloneTakesNoTestForChangedAndSaysWhatItLacks() throws Exception {
    writeTest("NewTest", WHOLE);
    commit(1);
    shell("git clone -q --depth 2 file://$PWD ../shallow");
    checkout = folder.resolve("shallow");
    assertThat(choose()).containsExactly("a/NewTest");
    assertThat(folder.resolve("err")).content().contains("git fetch --deepen");
  }

  @Test
  void aMistakeInTheTimesIsNamedInAnyFolder() throws Exception {
    write("testing/long-times", "\uFEFF9.5 a/SlowTest\n100 MixedTest\n");
    assertThat(shell("cd app; '" + TOOL + "' choose 2>&1 || echo failed"))
        .satisfiesExactly(
            message -> assertThat(message).startsWith("testing/long-times:2: "),
            status -> assertThat(status).isEqualTo("failed"));
  }

  @Test
  void recordingKeepsTheTimesOfTestsThatDidNotRun() throws Exception {
    write("testing/long-times", "# Seconds\n5 a/GoneTest\n6 a/MixedTest#first\n7 a/SlowTest\n");
    write(
        ".build/test-times",
        "9.5 a/SlowTest#one\n2.0 a/SlowTest#two\n1.2 a/MixedTest#second\n0.1 a/MixedTest#quick\n");
    shell("'" + TOOL + "' record");
    assertThat(checkout.resolve("testing/long-times"))
        .hasContent("# Seconds\n6 a/MixedTest#first\n2 a/MixedTest#second\n12 a/SlowTest");
  }

  private List<String> choose() throws Exception {
    return shell("'" + TOOL + "' choose");
  }

  /** Commits all changes, and adds empty commits up to this number. */
  private void commit(int commits) throws Exception {
    shell(
        """
        git add .
        for ((n = 0; n < %d; n++)); do
          git -c user.name=test -c user.email=test@localhost commit -q --allow-empty -m next
        done
        """
            .formatted(commits));
  }

  private List<String> shell(String script) throws Exception {
    Path out = folder.resolve("out");
    Path err = folder.resolve("err");
    var builder = new ProcessBuilder("bash", "-ec", script).directory(checkout.toFile());
    builder.environment().keySet().retainAll(List.of("PATH"));
    int status = builder.redirectOutput(out.toFile()).redirectError(err.toFile()).start().waitFor();
    assertThat(status).as(Files.readString(err)).isZero();
    return Files.readAllLines(out);
  }

  private void writeTest(String name, String source) throws IOException {
    write("app/a/src/test/java/a/" + name + ".java", source);
  }

  private void write(String name, String text) throws IOException {
    Path file = checkout.resolve(name);
    Files.createDirectories(file.getParent());
    Files.writeString(file, text);
  }
}

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.parsers.ParserConfigurationException;
import org.w3c.dom.Element;
import org.w3c.dom.NodeList;
import org.xml.sax.SAXException;

/**
 * Sums up the Surefire reports of a checkout: {@code java TestReport.java CHECKOUT COST FAILURE...}.
 * The cost is printed, and each further word names a failure outside the tests. Exits with 1 if
 * anything failed or no test passed. With {@code CI=true}, an unexpected skip counts as a failure.
 * {@code SLUICE_REPORTS} names the reports' folder in each module's target. The times of the tests
 * that passed are written to {@code .build/test-times}.
 */
final class TestReport {
  private static final String EXPECTED_SKIPS = "testing/expected-skips";

  /** The frames of a stack trace that are the same in every test. */
  private static final Pattern FRAMEWORK =
      Pattern.compile("\tat (org[.]junit[.]|org[.]apache[.]maven[.]|java[.]base/).*");

  /** A test that did not pass: {@code Class#method}, and why. */
  private record Outcome(String test, String reason) {}

  /** A class, a method or any test (*) that may be skipped if its reason contains the text. */
  private record ExpectedSkip(String test, String text) {
    boolean covers(Outcome skip) {
      return (test.equals("*") || (skip.test() + "#").startsWith(test + "#"))
          && skip.reason().contains(text);
    }
  }

  private final List<Outcome> failed = new ArrayList<>();
  private final List<Outcome> skipped = new ArrayList<>();
  private final Map<String, Double> seconds = new TreeMap<>();
  private int passed;

  public static void main(String[] arguments) throws IOException, ParserConfigurationException {
    Path root = Path.of(arguments[0]);
    var report = new TestReport();
    String folder = System.getenv().getOrDefault("SLUICE_REPORTS", "surefire-reports");
    var reports = root.getFileSystem().getPathMatcher("glob:*/*/target/" + folder + "/**TEST-*");
    try (Stream<Path> files = Files.find(root, 6, (p, _) -> reports.matches(root.relativize(p)))) {
      for (Path file : files.sorted().toList()) {
        report.read(file);
      }
    }
    report.writeTimes(Files.createDirectories(root.resolve(".build")).resolve("test-times"));
    if ("true".equals(System.getenv("CI"))) {
      List<String> lines = new ArrayList<>(Files.readAllLines(root.resolve(EXPECTED_SKIPS)));
      String ofDistribution = EXPECTED_SKIPS + "-" + osProperty("ID");
      for (String list : List.of(ofDistribution, ofDistribution + "-" + osProperty("VERSION_ID"))) {
        if (Files.exists(root.resolve(list))) {
          lines.addAll(Files.readAllLines(root.resolve(list)));
        }
      }
      report.failUnexpectedSkips(lines);
    }
    Stream.of(arguments).skip(2).forEach(what -> report.failed.add(new Outcome(what, "")));
    report.print(arguments[1]);
    System.exit(report.passed > 0 && report.failed.isEmpty() ? 0 : 1);
  }

  /** A variable of os-release(5); empty if the machine does not have it. */
  private static String osProperty(String name) throws IOException {
    Path release = Path.of("/etc/os-release");
    List<String> lines = Files.exists(release) ? Files.readAllLines(release) : List.of();
    return lines.stream()
        .filter(line -> line.startsWith(name + "="))
        .map(line -> line.substring(name.length() + 1).replace("\"", ""))
        .findFirst()
        .orElse("");
  }

  private void read(Path file) throws IOException, ParserConfigurationException {
    Element suite;
    try {
      var parser = DocumentBuilderFactory.newInstance().newDocumentBuilder();
      suite = parser.parse(file.toFile()).getDocumentElement();
    } catch (SAXException e) {
      failed.add(new Outcome(file.toString(), "the report is damaged: " + e.getMessage()));
      return;
    }
    NodeList tests = suite.getElementsByTagName("testcase");
    for (int i = 0, count = tests.getLength(); i < count; i++) {
      count((Element) tests.item(i));
    }
  }

  private void count(Element test) {
    // Without the package, and without the name of a nested class.
    String type = test.getAttribute("classname").replaceAll(".*\\.|\\$.*", "");
    String method = "#" + test.getAttribute("name").replaceFirst("[(\\[].*", "");
    String name = type + method;
    for (String tag : List.of("failure", "error")) {
      if (test.getElementsByTagName(tag).item(0) instanceof Element problem) {
        failed.add(new Outcome(name, explain(problem, test)));
        return;
      }
    }
    if (test.getElementsByTagName("skipped").item(0) instanceof Element skip) {
      String text = skip.getAttribute("message") + "\n" + skip.getTextContent();
      String reason = text.strip().lines().findFirst().orElse("no reason given");
      skipped.add(new Outcome(name, reason.replaceFirst(".*(Exception|Assumption failed): ", "")));
    } else {
      passed++;
      String path = test.getAttribute("classname").replaceFirst("\\$.*", "").replace('.', '/');
      String time = test.getAttribute("time").replace(",", "");
      seconds.merge(path + method, time.isEmpty() ? 0 : Double.parseDouble(time), Double::sum);
    }
  }

  /** The slowest test comes first. */
  private void writeTimes(Path file) throws IOException {
    Files.write(
        file,
        seconds.entrySet().stream()
            .sorted(Map.Entry.<String, Double>comparingByValue().reversed())
            .map(test -> String.format(Locale.ROOT, "%.1f %s", test.getValue(), test.getKey()))
            .toList());
  }

  /**
   * What the test printed, such as the logs of a lab, and then the failure's message and stack. The
   * message comes last, because CI keeps only the end of the output.
   */
  private static String explain(Element problem, Element test) {
    var text = new StringBuilder();
    for (String tag : List.of("system-out", "system-err")) {
      if (test.getElementsByTagName(tag).item(0) instanceof Element output) {
        text.append(output.getTextContent()).append('\n');
      }
    }
    text.append(problem.getTextContent());
    return text.toString()
        .lines()
        .filter(line -> !line.isBlank() && !FRAMEWORK.matcher(line).matches())
        .collect(Collectors.joining("\n"));
  }

  private void failUnexpectedSkips(List<String> lines) {
    List<ExpectedSkip> expected = new ArrayList<>();
    for (String line : lines) {
      String[] columns = line.replace("\uFEFF", "").strip().split("\\s+", 2);
      if (columns[0].isEmpty() || columns[0].startsWith("#")) {
        continue;
      }
      if (columns.length == 2) {
        expected.add(new ExpectedSkip(columns[0], columns[1]));
      } else {
        failed.add(new Outcome(EXPECTED_SKIPS, "say after " + columns[0] + " what it lacks"));
      }
    }
    for (Outcome skip : List.copyOf(skipped)) {
      if (expected.stream().noneMatch(entry -> entry.covers(skip))) {
        skipped.remove(skip);
        String why = "skipped with CI=true, and not in " + EXPECTED_SKIPS + ": " + skip.reason();
        failed.add(new Outcome(skip.test(), why));
      }
    }
  }

  /** CI keeps only the end of the output, so the names of the failures come again, last. */
  private void print(String cost) {
    for (Outcome failure : failed) {
      if (!failure.reason().isEmpty()) {
        System.out.print("---- " + failure.test() + "\n" + failure.reason().indent(4));
      }
    }
    var reasons = new TreeMap<String, Integer>();
    skipped.forEach(skip -> reasons.merge(skip.reason(), 1, Integer::sum));
    reasons.forEach((reason, count) -> System.out.println("skipped " + count + ": " + reason));
    failed.forEach(failure -> System.out.println("FAILED " + failure.test()));
    if (!failed.isEmpty()) {
      System.out.println("./dev test 'Class#method' repeats a test; the log is .build/test.log");
    }
    System.out.println(cost);
    if (passed == 0 && failed.isEmpty()) {
      System.out.println("no test ran: none has that name or tag, or all were skipped");
    }
    System.out.println(
        passed + " passed, " + failed.size() + " failed, " + skipped.size() + " skipped");
  }
}

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.parsers.ParserConfigurationException;
import org.w3c.dom.Element;
import org.w3c.dom.NodeList;
import org.xml.sax.SAXException;

/**
 * Sums up the Surefire reports of a checkout: {@code java TestReport.java CHECKOUT}. Exits with 1
 * if a test failed or none passed. With {@code CI=true}, an unexpected skip counts as a failure.
 */
final class TestReport {
  private static final String EXPECTED_SKIPS = "testing/expected-skips";
  private static final int LISTED = 20;
  private static final int EXPLAINED = 5;

  /** A test that did not pass: {@code Class#method}, and why. */
  private record Outcome(String test, String reason) {}

  /** A class or method that may be skipped, for a reason that contains the text. */
  private record ExpectedSkip(String test, String text) {
    boolean covers(Outcome skip) {
      return (skip.test() + "#").startsWith(test + "#") && skip.reason().contains(text);
    }
  }

  private final Map<String, Double> secondsByClass = new TreeMap<>();
  private final List<Outcome> failed = new ArrayList<>();
  private final List<Outcome> skipped = new ArrayList<>();
  private int passed;

  public static void main(String[] arguments) throws IOException, ParserConfigurationException {
    Path root = Path.of(arguments[0]);
    var report = new TestReport();
    var reports = root.getFileSystem().getPathMatcher("glob:*/*/target/surefire-reports/TEST-*");
    try (Stream<Path> files = Files.find(root, 5, (p, _) -> reports.matches(root.relativize(p)))) {
      for (Path file : files.sorted().toList()) {
        report.read(file);
      }
    }
    if ("true".equals(System.getenv("CI"))) {
      report.failUnexpectedSkips(root.resolve(EXPECTED_SKIPS));
    }
    report.print();
    System.exit(report.passed > 0 && report.failed.isEmpty() ? 0 : 1);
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
    secondsByClass.put(
        suite.getAttribute("name"), Double.valueOf(suite.getAttribute("time").replace(",", "")));
    NodeList tests = suite.getElementsByTagName("testcase");
    for (int i = 0, count = tests.getLength(); i < count; i++) {
      count((Element) tests.item(i));
    }
  }

  private void count(Element test) {
    // Without the package, and without the name of a nested class.
    String type = test.getAttribute("classname").replaceAll(".*\\.|\\$.*", "");
    String name = type + "#" + test.getAttribute("name").replaceFirst("[(\\[].*", "");
    for (String tag : List.of("failure", "error")) {
      if (test.getElementsByTagName(tag).item(0) instanceof Element problem) {
        failed.add(new Outcome(name, excerpt(problem.getTextContent())));
        return;
      }
    }
    if (test.getElementsByTagName("skipped").item(0) instanceof Element skip) {
      String text = skip.getAttribute("message") + "\n" + skip.getTextContent();
      String reason = text.strip().lines().findFirst().orElse("no reason given");
      skipped.add(new Outcome(name, reason.replaceFirst(".*(Exception|Assumption failed): ", "")));
    } else {
      passed++;
    }
  }

  /** The beginning of a failure's message, and its line in the test. */
  private static String excerpt(String trace) {
    Stream<String> message = trace.lines().takeWhile(line -> !line.startsWith("\tat "));
    Stream<String> place = trace.lines().filter(line -> line.matches("\tat .*Test\\.java:.*"));
    return String.join(
        "\n",
        Stream.concat(message.filter(line -> !line.isBlank()).limit(8), place.limit(1))
            .map(line -> line.substring(0, Math.min(line.length(), 200)).strip())
            .toList());
  }

  private void failUnexpectedSkips(Path list) throws IOException {
    List<ExpectedSkip> expected = new ArrayList<>();
    for (String line : Files.readAllLines(list)) {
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

  /** CI keeps only the end of the output, so the failures are short and come last. */
  private void print() {
    if (secondsByClass.size() > 1) {
      System.out.println("the slowest classes, in seconds (some run at the same time):");
      secondsByClass.entrySet().stream()
          .sorted(Map.Entry.<String, Double>comparingByValue().reversed())
          .limit(LISTED)
          .forEach(e -> System.out.printf(Locale.ROOT, "%8.1f  %s%n", e.getValue(), e.getKey()));
    }
    var reasons = new TreeMap<String, Integer>();
    skipped.forEach(skip -> reasons.merge(skip.reason(), 1, Integer::sum));
    reasons.forEach((reason, count) -> System.out.println("skipped " + count + ": " + reason));
    for (int i = 0; i < Math.min(failed.size(), LISTED); i++) {
      System.out.println("FAILED " + failed.get(i).test());
      if (i < EXPLAINED) {
        System.out.print(failed.get(i).reason().indent(4));
      }
    }
    if (failed.size() > LISTED) {
      System.out.println("and " + (failed.size() - LISTED) + " more");
    }
    if (passed == 0 && failed.isEmpty()) {
      System.out.println("no test ran: none has that name or tag, or all were skipped");
    }
    System.out.println(
        passed + " passed, " + failed.size() + " failed, " + skipped.size() + " skipped");
  }
}

package dev.sluice.lab;

import io.avaje.jsonb.Jsonb;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The result of a demo, as {@code sluice demo -o json} prints it. The fields are described in
 * docs/reference/demo.md.
 *
 * @param demo which demo ran: directors, nginx, sites or kubernetes
 * @param plane the data plane as {@code status} names it; null if no daemon has answered
 * @param planeReason why the daemon chose this data plane
 * @param stepCount the number of steps that the demo has, including those that did not run
 * @param error what went wrong outside the steps; null if nothing did
 */
record DemoReport(
    String demo,
    boolean passed,
    @Nullable String plane,
    @Nullable String planeReason,
    int stepCount,
    List<DemoStepRunner.Step> steps,
    @Nullable String error) {

  /**
   * Returns the report as one line of JSON. Host names, addresses and paths are redacted from all
   * texts that may contain them.
   */
  String toJson(String version, DemoSystemInfo systemInfo) {
    Map<String, @Nullable Object> json = new LinkedHashMap<>();
    json.put("demo", demo);
    json.put("version", version);
    json.put("passed", passed);
    json.put("distribution", systemInfo.distribution());
    json.put("kernel", systemInfo.kernel());
    json.put("architecture", System.getProperty("os.arch"));
    json.put("cpus", Runtime.getRuntime().availableProcessors());
    json.put("load_average", systemInfo.loadAverage());
    json.put("selinux", systemInfo.selinux());
    json.put("plane", plane);
    json.put("plane_reason", planeReason == null ? null : systemInfo.redact(planeReason));
    json.put("step_count", stepCount);
    json.put("steps", steps.stream().map(step -> fields(step, systemInfo)).toList());
    json.put("error", error == null ? null : systemInfo.redact(error));
    return Jsonb.builder()
        .serializeNulls(true)
        .serializeEmpty(true)
        .build()
        .type(Object.class)
        .toJson(json);
  }

  private static Map<String, @Nullable Object> fields(
      DemoStepRunner.Step step, DemoSystemInfo systemInfo) {
    Map<String, @Nullable Object> json = new LinkedHashMap<>();
    json.put("number", step.number());
    json.put("title", step.title());
    json.put("passed", step.passed());
    json.put("requests", step.requests());
    json.put("failed_requests", step.failedRequests());
    // The summary of a passed step contains only the demo's own text and figures, so it needs no
    // redaction.
    json.put("summary", step.passed() ? step.summary() : systemInfo.redact(step.summary()));
    json.put("cannot_pass", null); // A released field: every step can pass with both planes.
    return json;
  }
}

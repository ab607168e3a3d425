/**
 * Builds test networks from network namespaces on one computer, for {@code sluice demo}, the
 * scenario tests and the benchmarks.
 *
 * <p>A {@link Lab} owns the {@link LabHost}s and the {@link VirtualSwitch}s that connect them, and
 * removes everything when it is closed. {@link LabDirector} runs a real daemon on a host, {@link
 * LabWebServer} is a real server, and {@link HttpTrafficProbe} is a client that records failed
 * requests. {@link DemoLauncher} is the entry point of the demos.
 */
@NullMarked
package dev.sluice.lab;

import org.jspecify.annotations.NullMarked;

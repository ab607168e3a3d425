/**
 * Reads the load-balancing part of the configuration: virtual servers and their real servers,
 * address groups, sites, connection sync and Kubernetes.
 *
 * <p>{@code LoadBalancingBlocks} and {@code VirtualServerKeywordTable} assemble the keyword tables,
 * and the parser fills a {@code VirtualServerBuilder} for each service. After parsing, {@code
 * VirtualServerResolver} applies {@code ServiceDefaults}, validates each service and builds its
 * record. The {@code Lint} classes then warn about settings that are probably wrong. {@code
 * ParsedServiceCache} keeps the results for the next reload. All of this runs on the loading
 * thread.
 */
@NullMarked
package dev.sluice.config.read.service;

import org.jspecify.annotations.NullMarked;

/**
 * The records in which the daemon reports its state. {@code StatusReport} is the complete status of
 * one director, {@code Overview} is a short summary of the cluster, and {@code TrafficHistory} and
 * {@code TrafficReport} describe the traffic. The commands, the dashboard and other HTTP clients
 * read them as JSON.
 */
@NullMarked
package dev.sluice.api.status;

import org.jspecify.annotations.NullMarked;

/**
 * Measures the time and memory needed to read a very large configuration file, both in a warm JVM
 * and as a cold command.
 */
@NullMarked
package dev.sluice.bench.config;

import org.jspecify.annotations.NullMarked;

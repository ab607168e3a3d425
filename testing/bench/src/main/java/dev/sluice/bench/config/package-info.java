/** The time and memory to read a large configuration. */
@NullMarked
package dev.sluice.bench.config;

import org.jspecify.annotations.NullMarked;

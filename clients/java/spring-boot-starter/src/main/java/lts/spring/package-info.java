/** The Spring Boot starter of LTS over gRPC. */
@NullMarked
package lts.spring;

import org.jspecify.annotations.NullMarked;

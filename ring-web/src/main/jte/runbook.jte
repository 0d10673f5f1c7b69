@import io.ringdaemon.web.Finding
@import io.ringdaemon.web.ProblemCode
@param Finding finding
@if(finding.code() != ProblemCode.INFO) (<a href="${finding.code().runbook()}"><code>${finding.code().word()}</code></a>)@endif
@import io.ringdaemon.web.Finding
@import io.ringdaemon.web.ProblemCode
@param Finding finding
@param String details = ""
@if(!(finding.action() + details).isEmpty() || finding.code() != ProblemCode.INFO)<p>@template.linked(text = finding.action())@template.details(href = details)@template.runbook(finding = finding)</p>@endif

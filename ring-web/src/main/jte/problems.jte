@import io.ringdaemon.web.page.HealthPage
@import java.util.List
@param List<HealthPage.Problem> problems
@param boolean whole
<ul class="findings">
@for(var problem : problems)
!{var finding = problem.finding(); var level = finding.level(); var cause = !problem.consequences().isEmpty();}
<li class="${level.style()}"><span class="sign" aria-hidden="true">${level.sign()}</span><span class="vh">${level.word()}: </span> <a href="${problem.href()}"><bdi>${problem.part().name()}</bdi></a>: <bdi class="${cause ? "cause" : null}">@template.linked(text = finding.what())</bdi>@if(whole || cause) <bdi>${finding.effect()}</bdi>@endif@if(whole) @template.linked(text = finding.action())@template.runbook(finding = finding)@endif
@if(cause)@template.problems(problems = problem.consequences(), whole = whole)@endif
</li>
@endfor
</ul>

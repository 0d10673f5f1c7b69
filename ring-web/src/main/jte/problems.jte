@import io.ringdaemon.web.page.HealthPage
@import java.util.List
@param List<HealthPage.Problem> problems
@param boolean whole
<ul class="findings">
@for(var problem : problems)
!{var finding = problem.finding(); var level = finding.level();}
<li class="${level.style()}"><span class="sign" aria-hidden="true">${level.sign()}</span><span class="vh">${level.word()}: </span> <a href="${problem.href()}"><bdi>${problem.part().name()}</bdi></a>: <bdi>${finding.what()}</bdi>@if(whole) <bdi>${finding.effect()}</bdi> ${finding.action()}@endif
@if(!problem.consequences().isEmpty())@template.problems(problems = problem.consequences(), whole = whole)@endif
</li>
@endfor
</ul>
